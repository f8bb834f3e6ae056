/** Parses C and assembly in the kernel's style, without preprocessing it. */
package dev.pagetwin.checker.linux.common.csyntax;
