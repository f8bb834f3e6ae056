package dev.pagetwin.checker.bench.mutation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Mutation testing of the specification and the implementation. Arguments: a time limit in minutes, then packages
 * relative to {@code dev.pagetwin}. Tests a sample of each package's mutants.
 */
public final class MutationRun {
    /** The minimum kill rate. Some mutants are equivalent to the original. */
    private static final double MIN = 0.8;

    private static final Path DIRECTORY =
            Path.of(System.getProperty("pagetwin.root", ".."), "checker", "dev", "target", "mutation");

    private MutationRun() {}

    /**
     * @throws IOException if the results cannot be written, or the worker dies outside a mutant
     * @throws InterruptedException if interrupted while waiting for the worker
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        Files.createDirectories(DIRECTORY);
        Path results = DIRECTORY.resolve("mutants.tsv");
        Files.write(results, new byte[0]);
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(Long.parseLong(args[0]));
        List<String> packages = List.of(args).subList(1, args.length);
        while (work(results, packages, end) != 0) {
            // The worker exited after logging a mutant but before logging its result.
            List<String> lines = Files.readAllLines(results);
            if (lines.isEmpty() || !lines.get(lines.size() - 1).endsWith("\t")) {
                throw new IOException("the checks do not run; see above");
            }
            Files.writeString(results, Killer.ENDLESS + "\n", StandardOpenOption.APPEND);
        }
        Map<String, Map<Killer, Integer>> counts = counts(Files.readAllLines(results));
        Map<Killer, Integer> totals = new EnumMap<>(Killer.class);
        counts.forEach((name, killers) -> {
            System.out.println(row(name, killers));
            killers.forEach((killer, count) -> totals.merge(killer, count, Integer::sum));
        });
        System.out.println(row("all", totals));
        System.out.println("each mutant, and who killed it: " + results.normalize());
        if (score(totals) < MIN) {
            System.out.printf(Locale.ROOT, "fails: below %.0f%%%n", 100 * MIN);
            System.exit(1);
        }
    }

    /** Runs one worker JVM until it finishes, a mutant hangs or time is up. Returns its exit code. */
    private static int work(Path results, List<String> packages, long end) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx700m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                "-Dpagetwin.root=" + System.getProperty("pagetwin.root", ".."),
                "-classpath",
                System.getProperty("java.class.path"),
                MutantWorker.class.getName(),
                results.toString()));
        command.addAll(packages);
        Process process = new ProcessBuilder(command).inheritIO().start();
        while (!process.waitFor(5, TimeUnit.SECONDS)) {
            List<String> lines = Files.readAllLines(results);
            System.out.printf(Locale.ROOT, "%,d mutants%n", lines.size());
            if (System.nanoTime() > end) {
                process.destroyForcibly().waitFor();
                lines = Files.readAllLines(results);
                Files.write(
                        results,
                        lines.stream().filter(line -> !line.endsWith("\t")).toList());
                return 0;
            }
        }
        return process.exitValue();
    }

    private static Map<String, Map<Killer, Integer>> counts(List<String> lines) {
        Map<String, Map<Killer, Integer>> counts = new LinkedHashMap<>();
        for (String line : lines) {
            String[] cells = line.split("\t");
            counts.computeIfAbsent(cells[0], name -> new EnumMap<>(Killer.class))
                    .merge(Killer.valueOf(cells[cells.length - 1]), 1, Integer::sum);
        }
        StringBuilder header = new StringBuilder(String.format(Locale.ROOT, "%-15s %8s", "package", "mutants"));
        for (Killer killer : Killer.values()) {
            header.append(String.format(Locale.ROOT, " %10s", killer.heading()));
        }
        System.out.println(header.append("    score"));
        return counts;
    }

    private static int sum(Map<Killer, Integer> killers) {
        return killers.values().stream().mapToInt(Integer::intValue).sum();
    }

    private static double score(Map<Killer, Integer> killers) {
        return 1 - (double) killers.getOrDefault(Killer.NONE, 0) / sum(killers);
    }

    private static String row(String name, Map<Killer, Integer> killers) {
        StringBuilder row = new StringBuilder(String.format(Locale.ROOT, "%-15s %,8d", name, sum(killers)));
        for (Killer killer : Killer.values()) {
            row.append(String.format(Locale.ROOT, " %,10d", killers.getOrDefault(killer, 0)));
        }
        return row.append(String.format(Locale.ROOT, " %7.1f%%", 100 * score(killers)))
                .toString();
    }
}
