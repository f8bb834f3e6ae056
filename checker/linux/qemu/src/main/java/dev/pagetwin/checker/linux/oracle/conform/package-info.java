/** Checks the model against a real kernel, page state by page state. No verdict on a patch depends on that check. */
package dev.pagetwin.checker.linux.oracle.conform;
