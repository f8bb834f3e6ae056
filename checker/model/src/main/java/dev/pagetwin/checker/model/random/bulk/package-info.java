/** Tests the implementation's optimised code, the fast loops and the tag slab, against the specification. */
package dev.pagetwin.checker.model.random.bulk;
