/** The interface to a compute cluster. */
package dev.pagetwin.checker.common.cluster;
