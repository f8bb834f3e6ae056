package dev.pagetwin.checker.linux.series.patch;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The search for the patch that introduces a symptom. Patches count from 1, and version {@code n} is the kernel with
 * the first {@code n} of them. The base is good, and the last version is bad. As with {@code git bisect}, a symptom
 * that is introduced twice can be traced to either patch.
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
     * @param where says where the lines ran, such as {@code in the last call}
     */
    public record Hint(Set<Integer> patches, String where) {
        public static final Hint NONE = new Hint(Set.of(), "");
    }

    private final List<Series.Patch> patches;
    private final Hint hint;
    private final Set<Integer> untestable = new HashSet<>();
    private int lastGood;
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

    /** Records the test of a version that the search {@link #isWorthTesting}. */
    public void mark(int version, Mark mark) {
        switch (mark) {
            case GOOD -> lastGood = version;
            case BAD -> firstBad = version;
            case UNTESTABLE -> untestable.add(version);
        }
    }

    /** The hint's patches that no test has cleared, in ascending order. */
    public List<Integer> suspects() {
        return hint.patches().stream()
                .filter(patch -> lastGood < patch && patch <= firstBad)
                .sorted()
                .toList();
    }

    /**
     * Returns the version to test next, or empty if no test can narrow the search. It is the usable version nearest to
     * the middle suspect or, without suspects, to the middle of the remaining patches.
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
     * Returns the guilty patch if the tests have found it. Otherwise the result names the remaining range and its
     * suspects.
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
