/** Runs on a kernel image and on a patch series: the search, the verdict and their reports. */
package dev.pagetwin.checker.linux.run;
