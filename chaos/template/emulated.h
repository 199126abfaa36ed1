/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_EMULATED_H
#define TEMPLATE_EMULATED_H

/* Reads the resources of a template that the emulator makes, such as secrets and queues. Only the
 * emulator knows their ids, so the files are read again once it has made some. Until then, a value
 * that refers to such a resource is made up, and *awaited*.
 *
 * plans->emulated.resources lists those that are still to be made:
 *
 *   key          in plans->emulated.made
 *   id, region, place, type
 *   properties   or else `problem`, a clause on why they are unknown
 *   attributes   the names that Fn::GetAtt may ask for
 *   awaits       it refers to a resource that is still to be made
 *   once         only one resource may have this text, in all Regions; may be absent
 *   further      its template is read for this Region only because it names none
 *
 * plans->emulated.made has an object for each of the others, with "Ref" and its attributes. That is
 * empty if the resource was left out. */

#include "chaos/template/functions_internal.h"

#define EMULATED_SECRET "AWS::SecretsManager::Secret"
#define EMULATED_KEY "AWS::KMS::Key"
#define EMULATED_REPLICA_KEY "AWS::KMS::ReplicaKey"
#define EMULATED_BUCKET "AWS::S3::Bucket"
#define EMULATED_USER_POOL "AWS::Cognito::UserPool"

/* Whether the template, which may be NULL, has such a resource. */
bool emulated_are_in(const struct node *root);
/* Adds the resource to the plans, if it is such a one and they keep these. */
void emulated_read(struct function_stack *stack, const struct node *resource);

enum emulated_value { EMULATED_OTHER, EMULATED_AWAITED, EMULATED_KNOWN };
/* Appends the attribute, or with "" the Ref, if it is known. `resource` may be NULL. */
enum emulated_value emulated_refer(struct function_stack *stack, const struct node *resource,
                                   const char *attribute, struct buf *to);

#endif
