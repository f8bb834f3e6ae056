/** Litmus tests: a file of calls with ranges, every run that it stands for, and the table of outcomes. */
package dev.pagetwin.checker.linux.litmus;
