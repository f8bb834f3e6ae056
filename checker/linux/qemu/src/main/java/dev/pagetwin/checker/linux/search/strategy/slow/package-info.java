/** The strategy that tests hibernation and gigantic pages, which need a larger guest and much time. */
package dev.pagetwin.checker.linux.search.strategy.slow;
