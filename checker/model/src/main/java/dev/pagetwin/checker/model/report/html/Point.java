package dev.pagetwin.checker.model.report.html;

/** A point of a chart: a pair of values, or a position in pixels. */
public record Point(double x, double y) {}
