/** Notices that files were saved, for {@code --watch}. */
package dev.pagetwin.checker.cli.watch;
