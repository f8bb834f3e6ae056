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
    public enum Mark {
        GOOD,
        BAD,
        UNTESTABLE
    }

    /**
     * The patches whose lines ran in the failing test, and {@code where}, such as {@code in the last call}. It only
     * guides which versions are tested first, and proves nothing.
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

    public boolean isWorthTesting(int version) {
        return lastGood < version && version < firstBad && !untestable.contains(version);
    }

    /** {@link #isWorthTesting} must be true of the version. */
    public void mark(int version, Mark mark) {
        switch (mark) {
            case GOOD -> lastGood = version;
            case BAD -> firstBad = version;
            case UNTESTABLE -> untestable.add(version);
        }
    }

    public List<Integer> suspects() {
        return hint.patches().stream()
                .filter(patch -> lastGood < patch && patch <= firstBad)
                .sorted()
                .toList();
    }

    /** Aims at the median suspect, or else at the middle of the range. Empty if no test can narrow the search. */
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

    /** If several patches may still be guilty, this is a guess: the first suspect, or else the last of the range. */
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
