package dev.pagetwin.checker.linux.guest.vm;

import static java.util.Collections.addAll;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Errno;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes one QEMU guest. It has no network, no disk and no access to the host's files.
 *
 * @param megabytes the memory of each of the two NUMA nodes
 * @param parameters further kernel parameters, which may include {@link #NO_MONITORS} and {@link #NO_FAST_PATHS}
 * @param changedCode the patch's instructions, numbered as by {@link Trace#instructionNumber}
 * @param settings written at boot, in this order. The boot goes on if the kernel refuses one
 * @param footprints whether the plugin records each {@link Footprint}; the kernel boots the same either way
 */
public record VmConfig(
        VmHost host,
        Path image,
        Path initramfs,
        int megabytes,
        int cpus,
        String parameters,
        BitSet changedCode,
        List<Setting> settings,
        Layout layout,
        boolean footprints)
        implements Vm.Image {
    /**
     * Stops the plugin from watching page tables, TLBs and the kernel's state. The kernel ignores the word, but as a
     * parameter it reaches the printed replay command.
     */
    public static final String NO_MONITORS = "pagetwin.nomonitors";

    /** Turns off the plugin's fast paths. The kernel does not get this word. */
    static final String NO_FAST_PATHS = "pagetwin.nofastpaths";

    static final int RAM_BASE_MEGABYTES = Protocol.RAM_BASE / (1024 * 1024);

    /** {@code extraMegabytes} is added to each node. Each parameter is followed by a space. */
    private record RamSize(int extraMegabytes, String parameters) {}

    /**
     * Indexed by the value of {@link Arg#RAM}: the usual size, room for a hibernation image on a RAM disk, and room for
     * gigantic hugetlb pages.
     */
    private static final List<RamSize> RAM_SIZES = List.of(
            new RamSize(0, ""),
            new RamSize(96, "hibernate=nocompress brd.rd_nr=2 brd.rd_size=" + (Protocol.IMAGE_MEGABYTES * 1024) + " "),
            new RamSize(448, "hugepagesz=32M hugepages=20 "));

    public VmConfig(VmHost host, Path image, Path initramfs, int megabytes) {
        this(
                host,
                image,
                initramfs,
                megabytes,
                /* cpus= */ 1,
                /* parameters= */ "",
                /* changedCode= */ new BitSet(),
                /* settings= */ List.of(),
                Layout.NONE,
                /* footprints= */ false);
    }

    // Changed copies.

    public VmConfig onHost(VmHost host, Path image, Path initramfs) {
        return new VmConfig(
                host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout, footprints);
    }

    /** The extra memory goes to each node. */
    public VmConfig withInitramfsAndExtraRam(Path initramfs, int extraMegabytes) {
        int enlargedSize = megabytes + extraMegabytes;
        return new VmConfig(
                host, image, initramfs, enlargedSize, cpus, parameters, changedCode, settings, layout, footprints);
    }

    public VmConfig withSettings(List<Setting> settings) {
        return new VmConfig(
                host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout, footprints);
    }

    public VmConfig withParameters(String parameters) {
        return new VmConfig(
                host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout, footprints);
    }

    public VmConfig withLayout(Layout layout) {
        return new VmConfig(
                host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout, footprints);
    }

    public VmConfig withChangedCode(BitSet changedCode) {
        return new VmConfig(
                host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout, footprints);
    }

    /** The socket must be in a directory of its own. Fast paths are off, since they would jump past breakpoints. */
    public VmConfig withGdb(Path socket) {
        String device = "socket,id=gdb,server=on,wait=off,path=" + QemuCommand.escape(socket);
        VmHost hostWithGdbSocket = new VmHost(
                host.sandbox().withWritable(Directories.parent(socket)),
                host.qemu(),
                host.qemuVersion(),
                host.plugin(),
                List.of("-chardev", device, "-gdb", "chardev:gdb"),
                host.versions());
        return onHost(hostWithGdbSocket, image, initramfs).withParameters(parameters + " " + NO_FAST_PATHS);
    }

    public VmConfig forSetup(Call setup) {
        RamSize ram = RAM_SIZES.get(setup.get(Arg.RAM));
        String accounting = setup.has(Arg.KMEM) ? BootParameters.forKmemAccounting(megabytes) : "";
        return new VmConfig(
                host,
                image,
                initramfs,
                megabytes + ram.extraMegabytes(),
                setup.get(Arg.CPUS),
                accounting + ram.parameters() + parameters,
                changedCode,
                settings,
                layout,
                footprints);
    }

    // The methods of Vm.Image.

    @Override
    public Vm boot(Call setup) {
        return QemuBoot.boot(forSetup(setup));
    }

    @Override
    public Vm.@Nullable Image withFootprints() {
        if (!layout.missingForFootprints().isEmpty()) {
            return null;
        }
        return new VmConfig(
                host,
                image,
                initramfs,
                megabytes,
                cpus,
                parameters,
                changedCode,
                settings,
                layout,
                /* footprints= */ true);
    }

    @Override
    public Vm.Image withStateReports(Supplier<Layout> fallbackLayout) {
        boolean needsLayout = layout.equals(Layout.NONE) && isMonitored();
        return needsLayout ? withLayout(fallbackLayout.get()) : this;
    }

    @Override
    public boolean reportsStatePart(Layout.Part part) {
        return isMonitored() && layout.missing(part).isEmpty();
    }

    @Override
    public @Nullable String whyOnlyOneCpu() {
        QemuVersion qemu = host.qemuVersion();
        if (qemu.isDeterministicOnTwoCpus()) {
            return null;
        }
        return "they may not repeat in QEMU " + qemu + ", only in 10.0 and 10.1";
    }

    // Other queries.

    public Map<Setting, String> refusedSettings(Vm vm) {
        Map<Setting, String> refused = new LinkedHashMap<>();
        vm.bootTrace()
                .refusedSettings()
                .forEach((index, result) -> refused.put(settings.get(index), Errno.text(result)));
        return refused;
    }

    public boolean isMonitored() {
        return !List.of(parameters.split(" ")).contains(NO_MONITORS);
    }

    public List<String> confinedCommand() {
        return host.sandbox().withReadable(host.plugin(), image, initramfs).wrap(command());
    }

    public List<String> command() {
        return QemuCommand.of(this);
    }

    private static final class QemuCommand {
        private QemuCommand() {}

        static List<String> of(VmConfig guest) {
            VmHost host = guest.host();
            List<String> command = new ArrayList<>();
            command.add(host.qemu().toString());
            addAll(command, "-machine", "virt,gic-version=3,its=off,mte=on,virtualization=on,dtb-randomness=off");
            addAll(command, "-cpu", host.qemuVersion().cpu());

            // The next four options, and dtb-randomness=off above, make the guest deterministic.
            addAll(command, "-accel", "tcg,thread=single");
            addAll(command, "-icount", "shift=0,sleep=off");
            addAll(command, "-seed", "1");
            addAll(command, "-rtc", "base=2026-01-01,clock=vm");

            addAll(command, "-nodefaults", "-no-user-config", "-display", "none", "-no-reboot");
            addAll(command, "-serial", "file:/dev/stderr");
            addAll(command, "-smp", String.valueOf(guest.cpus()));
            addAll(command, "-m", String.valueOf(Protocol.NODES * guest.megabytes()));
            command.addAll(host.options());
            for (int node = 0; node < Protocol.NODES; node++) {
                String cpus = node == 0 ? ",cpus=0-" + (guest.cpus() - 1) : "";
                addAll(command, "-object", "memory-backend-memfd,id=m" + node + ",size=" + guest.megabytes() + "M");
                addAll(command, "-numa", "node,memdev=m" + node + cpus);
            }
            addAll(command, "-plugin", pluginArgument(guest));
            addAll(command, "-kernel", guest.image().toString());
            addAll(command, "-initrd", guest.initramfs().toString());
            addAll(command, "-append", BootParameters.of(guest));
            return command;
        }

        private static String pluginArgument(VmConfig guest) {
            List<String> options = new ArrayList<>();
            options.add("file=" + escape(guest.host().plugin()));
            // This option turns the plugin's monitoring on, even with an empty layout.
            if (guest.isMonitored() || guest.footprints()) {
                options.add("layout=" + guest.layout().pluginOption());
            }
            if (guest.host().qemuVersion().hasFastPaths() && !guest.parameters().contains(VmConfig.NO_FAST_PATHS)) {
                options.add("fastpaths=on");
            }
            if (guest.footprints()) {
                options.add("footprints=on");
            }
            return String.join(",", options);
        }

        static String escape(Path path) {
            return path.toString().replace(",", ",,");
        }
    }
}
