/** The evidence that the stages collect, and the one table that turns it into verdicts. */
package dev.pagetwin.checker.linux.verdict;
