package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Mirror;
import dev.pagetwin.checker.kernel.fetch.Setup;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Session;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.search.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.UUID;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One session on a worker, which shares no file system with the driver.
 *
 * @param encoded an {@link Input}
 * @param files the kernel images and initramfs, by their paths on the driver
 */
record SessionJob(String encoded, HashMap<String, Cluster.Job<byte[]>> files, Cluster.Callback driver)
        implements Cluster.Job<String> {
    static final UUID PROCESS = UUID.randomUUID();

    private static final long serialVersionUID = 1L;
    private static final int ATTEMPTS = 3;

    /** {@code process} and {@code cache} are the driver's. */
    record Input(Campaign campaign, Search.Task task, UUID process, Path cache, Mirror mirror) {}

    /** {@code crash} is a crash of the kernel with no program running. */
    private record Reply(Search.Result result, @Nullable Failure crash) {}

    /** Decodes what {@link #run()} returned. May throw {@link Runner.Crash}, as a local session does. */
    static Search.Result result(String text) {
        Reply reply = Codec.decode(text, Reply.class);
        Failure crash = reply.crash();
        if (crash != null) {
            throw new Runner.Crash(crash);
        }
        return reply.result();
    }

    @Override
    public String run() {
        Input input = Codec.decode(encoded, Input.class);
        try {
            Path directory = Files.createTempDirectory("pagetwin-session");
            try {
                return Codec.encode(new Reply(search(install(input, directory), input.task()), null));
            } finally {
                Directories.delete(directory);
            }
        } catch (Runner.Crash crash) {
            return Codec.encode(new Reply(input.task().failed(crash.failure().title()), crash.failure()));
        } catch (IOException | SetupException e) {
            return Codec.encode(new Reply(input.task().failed("setup failed on a worker: " + e.getMessage()), null));
        }
    }

    /** Starts again if QEMU fails: on a shared machine it may have been killed. */
    private Search.Result search(Campaign campaign, Search.Task task) {
        for (int attempt = 1; ; attempt++) {
            RemoteMonitor monitor = new RemoteMonitor(driver, task.number());
            Search.Result result = Session.run(campaign, task, monitor);
            monitor.flush();
            if (result.errors().isEmpty() || attempt == ATTEMPTS || monitor.enough()) {
                return result;
            }
        }
    }

    private Campaign install(Input input, Path directory) throws IOException {
        KernelCache cache = input.process().equals(PROCESS) ? KernelCache.at(input.cache()) : KernelCache.standard();
        Setup setup = new Setup(
                cache,
                input.mirror(),
                line -> {},
                doing -> {},
                new RemoteMonitor(driver, input.task().number()));
        VmConfig base = input.campaign().base();
        return input.campaign()
                .on(
                        install(input.campaign().vm(), setup, directory),
                        base == null ? null : install(base, setup, directory));
    }

    private VmConfig install(VmConfig vm, Setup setup, Path directory) throws IOException {
        Path image = receive(vm.image(), directory);
        Path initramfs = receive(vm.initramfs(), directory);
        // A thread that waits for the cache's file lock would release that of another thread.
        synchronized (SessionJob.class) {
            return setup.adopt(vm, image, initramfs);
        }
    }

    private Path receive(Path file, Path directory) throws IOException {
        Cluster.Job<byte[]> content = files.get(file.toString());
        if (content == null) {
            throw new IllegalStateException(file + " was not sent");
        }
        return Files.write(Files.createTempFile(directory, "guest", ""), content.run());
    }
}
