/** Reads and writes the files of a build: the user's sources, kbuild's output, and the state in the cache. */
package dev.pagetwin.checker.linux.series.kbuild.files;
