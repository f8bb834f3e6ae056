/** Chapter 5: page migration and soft offline. */
package dev.pagetwin.impl.path.migrate;
