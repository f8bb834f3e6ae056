/** Finds the run-time settings that a patch series adds, such as sysctls and module parameters. */
package dev.pagetwin.checker.linux.series.coverage.knob;
