/** Report formats: text, JSON, KTAP, JUnit XML and SARIF. */
package dev.pagetwin.checker.common.report;
