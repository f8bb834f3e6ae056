/** The options and the base class that commands share. */
package dev.pagetwin.checker.cli.options;
