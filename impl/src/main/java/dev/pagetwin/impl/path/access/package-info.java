/** Chapter 1: loads, stores and tag instructions, the first fault on a page, the access flag, ptrace and GUP writes. */
package dev.pagetwin.impl.path.access;
