package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.KernelCacheOptions;
import dev.pagetwin.checker.cli.options.KernelOptions;
import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code pagetwin inject}. */
@CommandLine.Command(
        name = "inject",
        hidden = true,
        header = "Write a kernel image that loses tags at swapoff.",
        description =
                "Copies a kernel without the call of arch_swap_restore in unuse_pte. CI checks that this bug is detected.",
        footer = {"", "Example:", "  pagetwin inject --kernel 6.12 --out broken.Image"})
final class InjectCommand extends Command {
    /** The image's header is padded to one segment; {@code _stext} follows. */
    private static final int STEXT_OFFSET = 0x10000;

    private static final int NOP = 0xd503201f;
    private static final int BL = 0x94000000;
    private static final int BL_DISTANCE = 0x03ffffff;

    @Mixin
    private KernelCacheOptions cache = new KernelCacheOptions();

    @Mixin
    private KernelOptions kernel = new KernelOptions();

    @Option(names = "--out", paramLabel = "FILE", description = "The image to write. Default: broken.Image.")
    private Path file = Path.of("broken.Image");

    /**
     * @throws BadInput if the kernel cannot be prepared, or the image cannot be read or written
     * @throws Unsupported if the guest fails, or {@code unuse_pte} has no call to remove
     */
    @Override
    public Integer call() {
        if (!kernel.given()) {
            reject("without --kernel", "--modules");
        }
        Setup.Prepared prepared = kernel.prepare(cache.cache(), this, Progress.NONE);
        try (Runner runner = new Runner(prepared.vm())) {
            byte[] image = Files.readAllBytes(prepared.image().image());
            if (removeCalls(image, runner.vm().read("/proc/kallsyms").text()) == 0) {
                throw new Unsupported("found no call of arch_swap_restore in unuse_pte, expected one as in stock 6.12");
            }
            AtomicFile.write(file, image);
        } catch (GuestException | Runner.Crash e) {
            throw new Unsupported(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be written, " + Output.reason(e));
        }
        out().println("test it with --kernel " + file + " --modules "
                + prepared.image().modules());
        return ExitCode.PASS;
    }

    private static int removeCalls(byte[] image, String kallsyms) {
        Map<String, Long> addresses = new LinkedHashMap<>();
        NavigableMap<Long, String> names = new TreeMap<>();
        kallsyms.lines().map(line -> line.split("\\s+")).forEach(words -> {
            long address = Long.parseUnsignedLong(words[0], 16);
            addresses.put(words[2], address);
            names.put(address, words[2]);
        });
        long start = addresses.getOrDefault("_stext", 0L) - STEXT_OFFSET;
        long callee = addresses.getOrDefault("arch_swap_restore", 0L) - start;
        ByteBuffer code = ByteBuffer.wrap(image).order(ByteOrder.LITTLE_ENDIAN);
        int removed = 0;
        for (int at = 0; at + Integer.BYTES <= image.length; at += Integer.BYTES) {
            boolean calls = code.getInt(at) == (BL | (int) (callee - at) / Integer.BYTES & BL_DISTANCE);
            Map.Entry<Long, String> caller = calls ? names.floorEntry(start + at) : null;
            // The compiler may inline unuse_pte into unuse_pte_range.
            if (caller != null && caller.getValue().startsWith("unuse_pte")) {
                code.putInt(at, NOP);
                removed++;
            }
        }
        return removed;
    }
}
