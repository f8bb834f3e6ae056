/** The strategy that generates and runs long random programs. */
package dev.pagetwin.checker.linux.search.strategy.random;
