package dev.pagetwin.checker.model.report.html;

public record Point(double x, double y) {}
