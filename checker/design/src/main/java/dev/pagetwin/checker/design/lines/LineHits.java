package dev.pagetwin.checker.design.lines;

import java.io.Serializable;
import java.util.BitSet;
import java.util.Map;

/** The probes that a worker's copy of a design has hit, by JaCoCo's checksum of each class file. */
public record LineHits(Map<Long, BitSet> probes) implements Serializable {}
