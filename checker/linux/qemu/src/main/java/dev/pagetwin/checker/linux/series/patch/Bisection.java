package dev.pagetwin.checker.linux.series.patch;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The search for the patch of a series that introduces a failure. Patches count from 1, and version {@code n} is the
 * kernel with the first {@code n} patches. Version 0 is known to be good, and the last version to be bad. As with
 * {@code git bisect}, if a failure is introduced, fixed and introduced again, the search may find either patch.
 */
public final class Bisection {
    /** The result of testing one version. */
    public enum Mark {
        GOOD,
        BAD,
        UNTESTABLE
    }

    /**
     * The patches that are suspected because their lines ran in the failing test. The hint only guides which versions
     * are tested first, and proves nothing.
     *
     * @param where a phrase for the report that says in which part of the test the lines ran, such as {@code in the
     *     last call}
     */
    public record Hint(Set<Integer> patches, String where) {
        public static final Hint NONE = new Hint(Set.of(), "");
    }

    private final List<Series.Patch> patches;
    private final Hint hint;
    private final Set<Integer> untestable = new HashSet<>();

    /** The highest version that is known to be good. */
    private int lastGood;

    /** The lowest version that is known to be bad. The guilty patch is one of {@code lastGood + 1} to this number. */
    private int firstBad;

    /** {@code patches} has at least one element. */
    public Bisection(List<Series.Patch> patches, Hint hint) {
        this.patches = patches;
        this.hint = hint;
        this.firstBad = patches.size();
    }

    /** Whether a test of this version could narrow the search. */
    public boolean isWorthTesting(int version) {
        return lastGood < version && version < firstBad && !untestable.contains(version);
    }

    /** Records the result of testing a version, for which {@link #isWorthTesting} must be true. */
    public void mark(int version, Mark mark) {
        switch (mark) {
            case GOOD -> lastGood = version;
            case BAD -> firstBad = version;
            case UNTESTABLE -> untestable.add(version);
        }
    }

    /** Returns the hint's patches that may still be guilty, in ascending order. */
    public List<Integer> suspects() {
        return hint.patches().stream()
                .filter(patch -> lastGood < patch && patch <= firstBad)
                .sorted()
                .toList();
    }

    /**
     * Returns the version to test next, or empty if no test can narrow the search. The search aims at the median of the
     * suspects or, if there are none, at the middle of the remaining range. It picks the nearest version that is worth
     * testing.
     */
    public OptionalInt nextVersionToTest() {
        List<Integer> suspects = suspects();
        int middle = suspects.isEmpty() ? (lastGood + firstBad) / 2 : suspects.get((suspects.size() - 1) / 2);
        return IntStream.range(lastGood, firstBad)
                .filter(this::isWorthTesting)
                .boxed()
                .sorted(Comparator.comparingInt(version -> Math.abs(version - middle)))
                .mapToInt(Integer::intValue)
                .findFirst();
    }

    /**
     * Returns the guilty patch, with a text for the report. If several patches may still be guilty, the text names
     * their range and the suspects among them. The patch is then a guess: the first suspect, or else the last of the
     * range.
     */
    public Culprit culprit() {
        if (firstBad == lastGood + 1) {
            return culpritAt(firstBad, name(firstBad));
        }
        String range = "one of " + (lastGood + 1) + " to " + firstBad
                + (nextVersionToTest().isEmpty()
                        ? " (the kernels between them could not be built or run)"
                        : " (not bisected)");
        List<Integer> suspects = suspects();
        if (suspects.isEmpty()) {
            return culpritAt(firstBad, range);
        }
        String names = suspects.size() == 1
                ? name(suspects.get(0))
                : suspects.stream().map(Object::toString).collect(Collectors.joining(" or "));
        return culpritAt(suspects.get(0), range + "; their lines that ran " + hint.where() + " are from " + names);
    }

    private static Culprit culpritAt(int patch, String text) {
        int indexFromZero = patch - 1;
        return new Culprit(indexFromZero, text);
    }

    private String name(int patch) {
        return patch + "/" + patches.size() + " " + patches.get(patch - 1).subject();
    }
}
