/** The file format in which every search saves itself. */
package dev.pagetwin.checker.checkpoint;
