/* SPDX-License-Identifier: Apache-2.0 */
#include "region/expr/expr_hash.h"

#include "conflict/base/hash.h"
#include "region/expr/expr_internal.h"

/* Numbers the keywords that begin a clause, from 1. Other tokens get 0. */
static uint64_t clause_of(enum expr_token_kind kind)
{
    return kind == TOKEN_SET      ? 1
           : kind == TOKEN_REMOVE ? 2
           : kind == TOKEN_ADD    ? 3
           : kind == TOKEN_DELETE ? 4
                                  : 0;
}

static uint64_t hash_token(uint64_t hash, const struct expr_lexer *lexer)
{
    const struct bytes text = expr_token_text(lexer, &lexer->current);
    for (const uint8_t *at = text.at; at < text.at + text.len; at++)
        if (lexer->current.kind != TOKEN_VALUE_PLACEHOLDER || *at < '0' || *at > '9')
            hash = XXH3_64bits_withSeed(at, 1, hash);
    return hash;
}

bool expr_hash_actions(struct bytes update, uint64_t *ret)
{
    struct expr_lexer lexer;
    uint64_t sum = 0, clause = 0, action = 0;
    int depth = 0;
    bool has_list = false;
    for (expr_lexer_init(&lexer, GRAMMAR_UPDATE, update); lexer.current.kind != TOKEN_END;
         expr_lexer_advance(&lexer)) {
        enum expr_token_kind kind = lexer.current.kind;
        depth += (kind == TOKEN_OPEN) - (kind == TOKEN_CLOSE);
        if (clause_of(kind) != 0) {
            sum += action;
            action = clause = clause_of(kind);
        } else if (kind == TOKEN_COMMA && depth == 0) {
            sum += action;
            action = clause;
            has_list = true;
        } else {
            action = hash_token(action, &lexer);
        }
    }
    if (has_list)
        *ret = sum + action;
    return has_list;
}
