/** The options of {@code --kernel} and {@code --linux}. */
package dev.pagetwin.checker.linux.options;
