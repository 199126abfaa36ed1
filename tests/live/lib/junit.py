# SPDX-License-Identifier: Apache-2.0
"""JUnit's form: each element's required attributes, optional attributes and children."""

# What Jenkins' xUnit plugin allows (junit-10.xsd): required attributes, optional attributes, children.
JUNIT = {
    "testsuites": ("", "name time tests failures errors", "testsuite"),
    "testsuite": ("name tests failures errors", "time skipped timestamp", "properties testcase system-out"),
    "properties": ("", "", "property"),
    "property": ("name value", "", ""),
    "testcase": ("name", "time classname", "skipped error failure system-out"),
    "system-out": ("", "", ""),
    **dict.fromkeys(("skipped", "error", "failure"), ("", "type message", "")),
}
