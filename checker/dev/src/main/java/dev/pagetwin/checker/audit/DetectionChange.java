package dev.pagetwin.checker.audit;

import dev.pagetwin.checker.catalogue.SeededBug;
import java.util.List;

/**
 * The effect of disabling checks on the detection of one seeded bug.
 *
 * @param step the failing step with all checks on
 * @param found the failing step now, or the steps that a new search took; 0 if undetected
 * @param by the checks that now detect it
 */
public record DetectionChange(SeededBug bug, Detection fate, int step, long found, List<String> by) {}
