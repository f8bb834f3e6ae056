package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Runs the host's apt with a private {@link AptConfiguration}. apt verifies all downloads against their signatures. */
final class AptCommands {
    private static final String EXPIRED = "is expired";

    static final Duration TIMEOUT = Duration.ofMinutes(15);

    private final Path directory;
    private final Suite suite;
    private final Mirror mirror;
    private final AptConfiguration configuration;
    private final Consumer<String> progress;
    private boolean hasPackageLists;

    AptCommands(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> progress) {
        this.directory = directory;
        this.suite = suite;
        this.mirror = mirror;
        this.progress = progress;
        this.configuration = new AptConfiguration(directory, suite, architecture, mirror, progress);
    }

    /** A suite cannot be read, because its package list is past its Valid-Until date. */
    static final class ExpiredList extends SetupException {
        private static final long serialVersionUID = 1L;

        ExpiredList(String message) {
            super(message);
        }
    }

    /** The exit status is ignored, so an unknown package gives empty output. */
    String query(String command, List<String> packages) {
        fetchPackageListsOnce();
        return runApt(command, packages, directory).out();
    }

    String simulateInstall(List<String> names) {
        fetchPackageListsOnce();
        Subprocess.Result simulation = runApt("apt-get -q -s --no-install-recommends install", names, directory);
        return simulation.outputOrThrow(suite.word() + ": ");
    }

    /** Each version is {@code NAME=VERSION}. The directory must be empty. */
    List<Path> download(List<String> versions, Path to) {
        Subprocess.Result result = runApt("apt-get -q download", versions, to);
        List<Path> packages = Directories.filesBelow(to);
        if (!result.succeeded() || packages.size() < versions.size()) {
            throw notFetched(result.errorLine());
        }
        return packages;
    }

    private void fetchPackageListsOnce() {
        if (hasPackageLists) {
            return;
        }
        progress.accept("fetching what " + suite.word() + " has");
        configuration.write();
        Subprocess.Result result = runApt("apt-get -q update --error-on=any", List.of(), directory);
        if (!result.succeeded()) {
            String hint = result.errorLine().contains(EXPIRED) ? "; use --allow-expired to accept it" : "";
            throw notFetched(result.errorLine() + hint);
        }
        hasPackageLists = true;
    }

    private Subprocess.Result runApt(String command, List<String> packages, Path workingDirectory) {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(packages);
        return new Subprocess(words)
                .withEnvironment("APT_CONFIG", directory.resolve("apt.conf").toString())
                .inDirectory(workingDirectory)
                .run(directory.resolve("log"), TIMEOUT);
    }

    private SetupException notFetched(String reason) {
        String site = mirror.sites(configuration.sharedDirectory()).main();
        return failure(suite.word() + " at " + site + ": cannot be fetched, ", reason);
    }

    static SetupException failure(String prefix, String errorLine) {
        String message = prefix + errorLine;
        return errorLine.contains(EXPIRED) ? new ExpiredList(message) : new SetupException(message);
    }
}
