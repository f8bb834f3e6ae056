package dev.pagetwin.checker.design.lines;

import java.io.Serializable;
import java.util.BitSet;
import java.util.Map;

/**
 * The probes that a copy of a design has hit, as a worker of a cluster sends them to the driver.
 *
 * @param probes the numbers of the probes, by JaCoCo's checksum of each class file
 */
public record LineHits(Map<Long, BitSet> probes) implements Serializable {}
