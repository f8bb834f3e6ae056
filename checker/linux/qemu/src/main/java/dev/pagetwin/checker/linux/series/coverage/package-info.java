/** Works out which changed lines of a patch series ran, from the line table of the patched kernel. */
package dev.pagetwin.checker.linux.series.coverage;
