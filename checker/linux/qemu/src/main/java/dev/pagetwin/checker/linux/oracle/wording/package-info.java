/** Words the titles and messages of failures, such as the descriptions of PTEs, TLB flushes and swap slots. */
package dev.pagetwin.checker.linux.oracle.wording;
