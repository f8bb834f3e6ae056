package dev.pagetwin.checker.bench.seeded;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;

/** The program of {@code chains.sh}: how many seeded bugs jqwik alone finds, and how far it shrinks them. */
public final class ChainScore {
    /** Holds the logger that {@link #main} silences, which would lose its level if garbage collected. */
    private static final Logger JQWIK_LOG = Logger.getLogger("net.jqwik");

    private ChainScore() {}

    /**
     * The arguments are the random seeds, such as {@code 1,2,3}, and then bug ids, or a number of bugs to draw with the
     * first seed.
     */
    public static void main(String[] arguments) {
        JQWIK_LOG.setLevel(Level.WARNING);
        List<String> randomSeeds = List.of(arguments[0].split(","));
        boolean givesBugCount = arguments[1].matches("\\d+");
        List<SeededBug> bugs = givesBugCount
                ? drawBugs(Integer.parseInt(arguments[1]), Long.parseLong(randomSeeds.get(0)))
                : Stream.of(arguments).skip(1).map(ChainScore::bugNamed).toList();
        List<Integer> shrunkLengths = new ArrayList<>();
        System.out.println("bug\tseed\tfailed in try\tactions\tshrunk chain");
        for (SeededBug bug : bugs) {
            for (String randomSeed : randomSeeds) {
                Optional<ChainSearch.Found> result = ChainSearch.search(bug, randomSeed);
                result.ifPresent(
                        found -> shrunkLengths.add(found.shrunkActions().size()));
                String columns = result.map(ChainScore::columnsOf).orElse("-\t-\t-");
                System.out.println(bug.id() + "\t" + randomSeed + "\t" + columns);
            }
        }
        System.err.println(totalsLine(shrunkLengths, bugs.size() * randomSeeds.size()));
        System.exit(shrunkLengths.isEmpty() ? 1 : 0);
    }

    private static String columnsOf(ChainSearch.Found found) {
        List<String> actions = found.shrunkActions();
        return found.tries() + "\t" + actions.size() + "\t" + String.join("; ", actions);
    }

    private static String totalsLine(List<Integer> shrunkLengths, int searches) {
        String found = "found " + shrunkLengths.size() + " of " + searches;
        if (shrunkLengths.isEmpty()) {
            return found;
        }
        List<Integer> sorted = shrunkLengths.stream().sorted().toList();
        int median = sorted.get(sorted.size() / 2);
        return found + ", shrunk to a median of " + median + " actions, and at most " + Collections.max(sorted);
    }

    /** Omits ADI's bugs: several share an implementation, so a failure would not tell which was found. */
    private static List<SeededBug> drawBugs(int count, long drawSeed) {
        List<SeededBug> bugs = new ArrayList<>(SeededBugs.ALL);
        bugs.removeIf(candidate -> candidate.category().equals("adi"));
        Collections.shuffle(bugs, new Random(drawSeed));
        return bugs.stream().limit(count).toList();
    }

    private static SeededBug bugNamed(String id) {
        SeededBug named = SeededBugs.named(id);
        if (named == null) {
            System.err.println("chains.sh: found '" + id + "', expected a seeded bug; see pagetwin list bugs");
            System.exit(2);
        }
        return named;
    }
}
