/** Report formats: text, JSON, HTML, KTAP, JUnit XML and SARIF. */
package dev.pagetwin.checker.common.report;
