package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.campaign.Checkpoint;
import dev.pagetwin.checker.kernel.campaign.CheckpointFile;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.CorpusFile;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.spec.syscall.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The search of a check, with what outlives it: the corpus in the cache, and the checkpoint of {@code --resume}. */
final class KernelCampaign {
    private final Campaign campaign;
    private final RunContext context;
    private final Checkpoint start;
    private final CorpusFile corpus;
    private final @Nullable CheckpointFile file;
    private final String origin;
    private final boolean resumed;
    private @Nullable String problem;

    /** Throws {@link BadInput} if the saved campaign is another one, or none can be saved. */
    KernelCampaign(Campaign fresh, SearchSettings settings, RunContext context) {
        this.context = context;
        Path resume = settings.resume();
        file = resume == null ? null : new CheckpointFile(resume, fresh);
        corpus = CorpusFile.in(settings.cache().root(), fresh.kernel().pageSize());
        Checkpoint saved = file == null ? null : file.read(settings.seeded() ? Long.valueOf(fresh.seed()) : null);
        resumed = saved != null;
        if (saved == null) {
            List<String> problems = new ArrayList<>();
            List<Program> imported = settings.seeded() ? List.of() : read(corpus, problems);
            problem = problems.isEmpty() ? null : problems.get(0);
            start = new Checkpoint(
                    fresh.seed(), settings.seeded(), settings.width(context), Search.Result.initial(imported));
            origin = origin(settings.seeded(), imported.size());
        } else {
            Integer threads = context.threads();
            start = new Checkpoint(
                    saved.seed(), saved.seeded(), threads == null ? saved.width() : threads, saved.result());
            corpus.resume(saved.result().corpus());
            origin = String.format(
                    Locale.ROOT,
                    "resumed after %,d calls; the cache is %s",
                    saved.result().statistics().get("calls"),
                    saved.seeded() ? "not used, since the seed is fixed" : "updated");
        }
        campaign = fresh.withSeed(start.seed());
        // Even the first round can only be repeated with this seed and corpus.
        if (file != null) {
            file.write(start);
        }
    }

    private static String origin(boolean seeded, int imported) {
        if (seeded) {
            return "the cache is not used, since the seed is fixed";
        }
        return imported == 0
                ? "started empty; the cache had no programs"
                : String.format(
                        Locale.ROOT, "%,d programs from the cache, so the seed does not repeat the run", imported);
    }

    private static List<Program> read(CorpusFile corpus, List<String> problems) {
        try {
            List<String> rejected = new ArrayList<>();
            List<Program> programs = corpus.read(rejected::add);
            if (!rejected.isEmpty()) {
                problems.add("damaged or outdated lines dropped: " + rejected.size());
            }
            return programs;
        } catch (IOException e) {
            problems.add("cannot be read, " + Output.reason(e));
            return List.of();
        }
    }

    /** With the saved seed. */
    Campaign campaign() {
        return campaign;
    }

    Checkpoint start() {
        return start;
    }

    void save(Search.Result result) {
        CheckpointFile resume = file;
        if (resume != null) {
            context.tryWrite(() -> resume.write(start.with(result)));
        }
        if (start.seeded()) {
            return;
        }
        try {
            // Its programs come close to bugs of released kernels.
            Directories.createPrivate(Directories.parent(corpus.file()));
            if (healthy(result)) {
                corpus.write(result.corpus());
            } else {
                corpus.add(result.corpus());
            }
        } catch (IOException e) {
            problem = "cannot be updated, " + Output.reason(e);
        }
    }

    /** On a broken kernel, good programs end before they reach their code, and so look useless. */
    private static boolean healthy(Search.Result result) {
        long unfinished = result.bugs().stream().mapToLong(Bug::count).sum()
                + result.statistics().group("abandoned ").values().stream()
                        .mapToLong(Long::longValue)
                        .sum();
        return result.bugs().stream().allMatch(Bug::known)
                && 10 * unfinished < result.statistics().get("programs");
    }

    void describe(KernelSummary summary) {
        if (resumed) {
            summary.line(Topic.CORPUS, origin);
        } else {
            summary.detail(Topic.CORPUS, origin);
        }
        String text = problem;
        if (text != null) {
            summary.problem(corpus.file() + ": " + text);
        }
    }
}
