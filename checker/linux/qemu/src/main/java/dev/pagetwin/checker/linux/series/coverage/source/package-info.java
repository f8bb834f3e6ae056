/** The sources that coverage consults: those of the patched kernel, and that of the program in the guest. */
package dev.pagetwin.checker.linux.series.coverage.source;
