/** The commands of {@code pagetwin}, except those of {@code pagetwin linux}. */
package dev.pagetwin.checker.cli;
