/** The HTML reports of a kernel counterexample and of a patch series. */
package dev.pagetwin.checker.linux.report;
