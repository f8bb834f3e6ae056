/** What the checks of designs and the litmus tests observe, and the one table that gives their verdicts. */
package dev.pagetwin.checker.model.verdict;
