/** The commands of the first program. They parse options, and leave the work to {@code model.check}. */
package dev.pagetwin.checker.cli;
