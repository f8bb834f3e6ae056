/** The strategies of a search on a kernel. None uses another: they share only the corpus. */
package dev.pagetwin.checker.linux.search.strategy;
