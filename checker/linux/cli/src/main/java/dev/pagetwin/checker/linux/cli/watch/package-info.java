/** {@code run --watch}: notices saved files, and decides which tests run again. */
package dev.pagetwin.checker.linux.cli.watch;
