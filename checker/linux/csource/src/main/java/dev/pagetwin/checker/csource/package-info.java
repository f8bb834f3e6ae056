/**
 * Tests unmodified kernel files such as {@code mteswap.c}. They are compiled against stub headers and replace the Java
 * classes that model them. The reference implementation supplies the rest of mm.
 */
package dev.pagetwin.checker.csource;
