/** Line wrapping and phrases for messages and reports. */
package dev.pagetwin.checker.common.text;
