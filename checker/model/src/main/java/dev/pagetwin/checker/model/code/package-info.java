/** What a design tells about its own code: where it comes from, which calls it makes, and which lines have run. */
package dev.pagetwin.checker.model.code;
