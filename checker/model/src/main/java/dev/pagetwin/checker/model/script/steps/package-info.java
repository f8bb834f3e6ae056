/** Step files: hand-written lists of operations, for one exact interleaving. */
package dev.pagetwin.checker.model.script.steps;
