package dev.pagetwin.checker.bench.mutation;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.pitest.mutationtest.engine.MutationDetails;

/** Draws mutants of the implementation, and tests each with every {@link MutantDetector}. See mutation.sh. */
public final class MutationRun {
    private final Mutants mutants = new Mutants();
    private final Map<MutantDetector, List<MutantResult>> results = new EnumMap<>(MutantDetector.class);
    private final Path scratch;
    private Process worker;
    private volatile String activity = "drawing mutants";

    /** A worker's reply. {@code executed} has the indices of the probes that ran. */
    private record Reply(MutantResult result, List<Integer> executed) {}

    private MutationRun(Path scratch) throws IOException {
        this.scratch = scratch;
        this.worker = startWorker();
    }

    /**
     * Takes the number of mutants, the seed and an empty directory.
     *
     * @throws IOException if the directory cannot be written, or the worker dies of another cause than a hang
     * @throws InterruptedException if interrupted while waiting for the worker
     * @throws IllegalStateException if the unmutated implementation does not pass
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        MutationRun run = new MutationRun(Path.of(args[2]));
        ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
        clock.scheduleWithFixedDelay(() -> log(run.activity), 5, 5, TimeUnit.SECONDS);
        try {
            run.testSample(run.draw(Integer.parseInt(args[0]), Long.parseLong(args[1])));
        } finally {
            clock.shutdown();
            run.worker.destroyForcibly().waitFor();
        }
        boolean eachFoundOne = true;
        for (MutantDetector detector : MutantDetector.values()) {
            MutationScore score = MutationScore.of(run.results.getOrDefault(detector, List.of()));
            log(detector.name().toLowerCase(Locale.ROOT) + " " + score.text());
            eachFoundOne &= score.found() > 0;
        }
        System.exit(eachFoundOne ? 0 : 1);
    }

    private static void log(String message) {
        System.err.println("mutation: " + message);
    }

    private List<MutationDetails> draw(int count, long seed) throws IOException {
        List<MutationDetails> population = mutants.shuffled(seed);
        log("impl has " + population.size() + " mutants");
        return population.stream().limit(count).toList();
    }

    private void testSample(List<MutationDetails> sample) throws IOException, InterruptedException {
        activity = "testing the unmutated implementation";
        Map<MutantDetector, List<Integer>> executed = new EnumMap<>(MutantDetector.class);
        for (MutantDetector detector : MutantDetector.values()) {
            Reply control = test(detector, mutants.withProbes(sample));
            if (control.result() != MutantResult.PASS) {
                throw new IllegalStateException(
                        detector + ": found " + control.result() + " without a mutation, expected PASS");
            }
            executed.put(detector, control.executed());
            results.put(detector, new ArrayList<>());
        }
        System.out.println("method\tline\tmutation\tproperty\tcheck");
        for (int index = 0; index < sample.size(); index++) {
            activity = "mutant " + (index + 1) + " of " + sample.size();
            MutationDetails mutant = sample.get(index);
            StringBuilder row = new StringBuilder(describe(mutant));
            for (MutantDetector detector : MutantDetector.values()) {
                MutantResult result = executed.get(detector).contains(index)
                        ? test(detector, mutants.mutated(mutant)).result()
                        : MutantResult.NOT_EXECUTED;
                results.get(detector).add(result);
                row.append('\t').append(result);
            }
            System.out.println(row);
        }
    }

    private static String describe(MutationDetails mutant) {
        String method = mutant.getClassName().asJavaName() + "." + mutant.getMethod();
        return (method + "\t" + mutant.getLineNumber() + "\t" + mutant.getDescription())
                .replaceAll("dev.pagetwin.impl.", "");
    }

    private Reply test(MutantDetector detector, Map<String, byte[]> classes) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory(scratch, "classes");
        for (Map.Entry<String, byte[]> replacement : classes.entrySet()) {
            Files.write(directory.resolve(replacement.getKey()), replacement.getValue());
        }
        Writer requests = worker.outputWriter(StandardCharsets.UTF_8);
        requests.write(detector + " " + directory + "\n");
        requests.flush();
        String reply = worker.inputReader(StandardCharsets.UTF_8).readLine();
        if (reply != null) {
            String[] words = reply.split(" ");
            return new Reply(
                    MutantResult.valueOf(words[0]),
                    Stream.of(words).skip(1).map(Integer::valueOf).toList());
        }
        if (worker.waitFor() != MutantWorker.HUNG) {
            throw new IOException("the worker ended with exit code " + worker.exitValue());
        }
        worker = startWorker();
        return new Reply(MutantResult.HANG, List.of());
    }

    private static Process startWorker() throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xms2g",
                        "-Xmx2g",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        // Each mutant's classes are compiled anew, and soft references would keep the old ones loaded.
                        "-XX:ReservedCodeCacheSize=512m",
                        "-XX:SoftRefLRUPolicyMSPerMB=0",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:+DisplayVMOutputToStderr",
                        "-Dpagetwin.root=" + System.getProperty("pagetwin.root"),
                        "-classpath",
                        System.getProperty("java.class.path"),
                        MutantWorker.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
