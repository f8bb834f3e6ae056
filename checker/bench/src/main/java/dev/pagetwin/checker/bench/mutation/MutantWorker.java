package dev.pagetwin.checker.bench.mutation;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.Writer;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.pitest.mutationtest.engine.MutationDetails;

/**
 * A worker JVM that tests mutants in sequence. It logs each mutant before the checks and the result after them, so a
 * missing result means that the mutant ran out of time or memory.
 */
public final class MutantWorker {
    /** The CPU limit per check in seconds, far above the slowest check. */
    private static final long MAX = 20;

    private static volatile long startNanos = Long.MAX_VALUE;

    private MutantWorker() {}

    /**
     * Arguments: the results file, then the packages to sample in rotation.
     *
     * @throws IllegalStateException if the checks fail without a mutation
     * @throws Exception if the results file cannot be used, or the checks cannot be loaded
     */
    public static void main(String[] args) throws Exception {
        Path results = Path.of(args[0]);
        Killer first = killer("", new byte[0]);
        if (first != Killer.NONE) {
            throw new IllegalStateException("killed by " + first.heading() + " before anything was changed");
        }
        watch();
        int left = Files.readAllLines(results).size();
        Mutants mutants = new Mutants();
        List<List<MutationDetails>> packages = new ArrayList<>();
        for (int i = 1; i < args.length; i++) {
            packages.add(mutants.of(args[i]));
        }
        int max = packages.stream().mapToInt(List::size).max().orElse(0);
        for (int i = 0; i < max; i++) {
            for (int at = 0; at < packages.size(); at++) {
                if (i < packages.get(at).size() && left-- <= 0) {
                    MutationDetails mutant = packages.get(at).get(i);
                    String type = mutant.getClassName().asJavaName();
                    note(
                            results,
                            String.join(
                                    "\t",
                                    args[1 + at],
                                    type + "." + mutant.getMethod() + ":" + mutant.getLineNumber(),
                                    mutant.getDescription(),
                                    ""));
                    note(results, killer(type, mutants.bytes(mutant)) + "\n");
                }
            }
        }
    }

    private static void note(Path results, String text) throws IOException {
        try (Writer out = Files.newBufferedWriter(results, StandardOpenOption.APPEND)) {
            out.write(text);
        }
    }

    private static Killer killer(String type, byte[] code) throws ReflectiveOperationException {
        Runnable next = () -> startNanos = processorTime();
        Object killer = new MutantLoader(type, code)
                .loadClass(MutantChecks.class.getName())
                .getMethod("killer", Runnable.class)
                .invoke(null, next);
        startNanos = Long.MAX_VALUE;
        return Killer.valueOf(String.valueOf(killer));
    }

    /** Exits the JVM if a check hangs. Uses CPU time, so host load does not matter. */
    private static void watch() {
        Thread watch = new Thread(() -> {
            while (processorTime() - startNanos < TimeUnit.SECONDS.toNanos(MAX)) {
                try {
                    TimeUnit.MILLISECONDS.sleep(200);
                } catch (InterruptedException e) {
                    return;
                }
            }
            Runtime.getRuntime().halt(1);
        });
        watch.setDaemon(true);
        watch.start();
    }

    private static long processorTime() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    }
}
