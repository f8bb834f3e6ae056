/** Records which parts of the user's C code have run, and reports the changes of a patch that remain untested. */
package dev.pagetwin.checker.csource.coverage;
