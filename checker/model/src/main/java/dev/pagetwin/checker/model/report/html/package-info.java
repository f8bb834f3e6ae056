/** HTML reports of counterexamples and runs. */
package dev.pagetwin.checker.model.report.html;
