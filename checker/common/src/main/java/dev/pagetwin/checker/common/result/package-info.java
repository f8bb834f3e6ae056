/** The interface to code under test, and the results, budgets and baselines that all targets share. */
package dev.pagetwin.checker.common.result;
