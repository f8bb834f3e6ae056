/** The commands of {@code pagetwin linux}. Start with {@code LinuxCommands}. */
package dev.pagetwin.checker.linux.cli;
