package dev.pagetwin.checker.linux.series.coverage.binary;

/** A line of a file in the kernel's tree, counted from 1. */
public record SourceLine(String path, int number) {
    @Override
    public String toString() {
        return path + ":" + number;
    }
}
