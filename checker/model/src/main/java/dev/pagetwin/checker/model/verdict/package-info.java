/** What the checks of designs observe, and the one table that gives their verdicts. */
package dev.pagetwin.checker.model.verdict;
