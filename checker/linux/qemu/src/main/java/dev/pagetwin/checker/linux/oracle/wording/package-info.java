/** Puts page table entries, TLB flushes, frames and swap slots into words, for the messages of failures. */
package dev.pagetwin.checker.linux.oracle.wording;
