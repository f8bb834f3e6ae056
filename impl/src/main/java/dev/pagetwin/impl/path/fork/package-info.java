/** Chapter 4: the ways to share a private page, and to stop sharing it: fork, COW, pins, the zero page and KSM. */
package dev.pagetwin.impl.path.fork;
