/**
 * Tests single C files of the kernel on the model, and tells the failures of a patch from older failures. Start with
 * {@code SourceRunner}.
 */
package dev.pagetwin.checker.linux.cli.source;
