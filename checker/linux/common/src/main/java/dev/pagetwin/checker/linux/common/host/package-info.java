/** The sandbox and the cache that the builds of kernels and of single C files share. */
package dev.pagetwin.checker.linux.common.host;
