/** The config options that a kernel is built with. */
package dev.pagetwin.checker.linux.series.kbuild.config;
