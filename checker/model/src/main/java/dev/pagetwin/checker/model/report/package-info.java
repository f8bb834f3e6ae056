/** Text and JSON reports. These classes return their output and never print. */
package dev.pagetwin.checker.model.report;
