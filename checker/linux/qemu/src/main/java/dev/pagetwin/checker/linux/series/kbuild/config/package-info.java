/** The config options that a kernel is built with, and the {@code #if} conditions that depend on them. */
package dev.pagetwin.checker.linux.series.kbuild.config;
