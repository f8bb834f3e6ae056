/**
 * One page of a process, as the system call specification sees it: the attributes of its VMA, and the data and tags
 * that it may hold. These classes know nothing of calls.
 */
package dev.pagetwin.checker.litmus.syscall.page;
