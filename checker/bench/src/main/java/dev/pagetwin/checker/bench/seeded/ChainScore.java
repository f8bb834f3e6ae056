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

/**
 * A benchmark of jqwik's own search and shrinker, run by the script {@code chains.sh}. A chain is jqwik's random
 * sequence of actions. The benchmark measures how many seeded bugs (deliberate mistakes in the implementation) jqwik
 * finds without pagetwin's help, and how short it makes the failing chains.
 *
 * <p>This class runs one {@link ChainSearch} for each bug and each random seed, and prints the results.
 */
public final class ChainScore {
    /**
     * The logger on which {@link #main} silences jqwik's notice that it has no database. Without this field, the logger
     * could be garbage collected, and would lose its level.
     */
    private static final Logger JQWIK_LOG = Logger.getLogger("net.jqwik");

    private ChainScore() {}

    /**
     * Prints a row for each bug and random seed, and the totals.
     *
     * @param arguments first the random seeds, such as {@code 1,2,3}. Then either the ids of the bugs, or a number of
     *     bugs to choose at random. That choice depends on the first random seed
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

    /** @param shrunkLengths the number of actions in the shrunk chain of each search that has found its bug */
    private static String totalsLine(List<Integer> shrunkLengths, int searches) {
        String found = "found " + shrunkLengths.size() + " of " + searches;
        if (shrunkLengths.isEmpty()) {
            return found;
        }
        List<Integer> sorted = shrunkLengths.stream().sorted().toList();
        int median = sorted.get(sorted.size() / 2);
        return found + ", shrunk to a median of " + median + " actions, and at most " + Collections.max(sorted);
    }

    /**
     * Chooses bugs at random. The bugs of ADI (memory tagging on SPARC) are left out. Several are in the same faulty
     * implementation, so a failure would not tell which of them was found.
     */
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
