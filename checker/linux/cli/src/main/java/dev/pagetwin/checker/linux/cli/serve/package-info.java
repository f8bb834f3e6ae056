/** Whole calls and litmus tests on the live page. */
package dev.pagetwin.checker.linux.cli.serve;
