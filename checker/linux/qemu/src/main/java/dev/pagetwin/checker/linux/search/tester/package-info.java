/** The job that tests single calls in one state of memory, and judges each of them. */
package dev.pagetwin.checker.linux.search.tester;
