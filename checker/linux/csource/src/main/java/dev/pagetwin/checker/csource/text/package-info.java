/** Reads the text of C files: the names that they define and use, and excerpts with only some functions. */
package dev.pagetwin.checker.csource.text;
