package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Errno;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes one QEMU guest: the kernel, its memory and CPUs, its boot parameters, and what pagetwin's QEMU plugin
 * observes. {@link #boot} starts the guest. A guest has no network, no disk and no access to the host's files.
 *
 * <p>The methods come in three groups: changed copies, the methods of {@link Vm.Image}, which is the interface for
 * anything that can boot a VM, and other queries.
 *
 * @param host the QEMU, the plugin and the sandbox that run the guest
 * @param image the file that QEMU gets with {@code -kernel}. Not to be confused with the interface {@link Vm.Image}
 * @param megabytes the memory of each of the two NUMA nodes
 * @param parameters further words for the kernel's command line. They may include {@link #NO_MONITORS} and
 *     {@link #NO_FAST_PATHS}, which configure the plugin
 * @param changedCode the instructions that the patch under test changes, numbered as by {@link Trace#instructionNumber}
 * @param settings the values that the guest writes to sysfs, sysctl and similar files at boot, in this order. The boot
 *     goes on if the kernel refuses a value
 * @param layout the addresses and field offsets with which the plugin finds the kernel's data structures
 * @param footprints whether the plugin records the kernel memory that each call accesses (see {@link Footprint}); the
 *     kernel boots the same either way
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
     * A word in {@link #parameters} that stops the plugin from watching page tables, TLBs and the kernel's state. The
     * kernel ignores the word. The command that we print to replay a failure includes the kernel's parameters, so the
     * replay gets this word too.
     */
    public static final String NO_MONITORS = "pagetwin.nomonitors";

    /**
     * A word in {@link #parameters} that turns off the plugin's fast paths, which speed up QEMU's translator. The
     * kernel does not get this word.
     */
    static final String NO_FAST_PATHS = "pagetwin.nofastpaths";

    /** The physical address at which the guest's RAM starts, in megabytes. */
    static final int RAM_BASE_MEGABYTES = Protocol.RAM_BASE / (1024 * 1024);

    /**
     * A size of RAM that a test program can ask for.
     *
     * @param extraMegabytes the memory that is added to each node
     * @param parameters the kernel parameters that put this memory to use, each followed by a space
     */
    private record RamSize(int extraMegabytes, String parameters) {}

    /**
     * Indexed by the value of {@link Arg#RAM}: the usual size, room for a hibernation image on a RAM disk, and room for
     * gigantic hugetlb pages.
     */
    private static final List<RamSize> RAM_SIZES = List.of(
            new RamSize(0, ""),
            new RamSize(96, "hibernate=nocompress brd.rd_nr=2 brd.rd_size=" + (Protocol.IMAGE_MEGABYTES * 1024) + " "),
            new RamSize(448, "hugepagesz=32M hugepages=20 "));

    /** A guest with one CPU, and no parameters, changed instructions or settings. */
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

    /** The same guest on another machine, which has its own copies of the files. */
    public VmConfig onHost(VmHost host, Path image, Path initramfs) {
        return new VmConfig(
                host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout, footprints);
    }

    /** Returns this guest with another initramfs, and with more memory in each node. */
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

    /**
     * This guest with QEMU's gdb stub on a socket, which must be in a directory of its own. The plugin's fast paths are
     * turned off, since they would jump past breakpoints.
     */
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

    /**
     * Returns this guest with the memory, CPUs and kernel parameters that a test program asks for.
     *
     * @param setup the first line of the test program, which says what machine it needs
     */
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

    /** Returns this guest with {@link #footprints} on, or null if the layout lacks what the plugin needs for them. */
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

    /**
     * Returns a guest whose plugin can read the kernel's frames, swap slots and mappings after each call. The plugin
     * needs a layout for that. If this guest already has a layout, or if monitoring is off, it is returned unchanged.
     *
     * @param fallbackLayout supplies the layout for a kernel that came without one, such as a distribution's kernel
     */
    @Override
    public Vm.Image withStateReports(Supplier<Layout> fallbackLayout) {
        boolean needsLayout = layout.equals(Layout.NONE) && isMonitored();
        return needsLayout ? withLayout(fallbackLayout.get()) : this;
    }

    /**
     * Whether the plugin reads this part of the kernel's state, such as the swap slots. Monitoring must be on, and the
     * layout must have all addresses and offsets that the part needs.
     */
    @Override
    public boolean reportsStatePart(Layout.Part part) {
        return isMonitored() && layout.missing(part).isEmpty();
    }

    /**
     * Returns the reason why runs on two CPUs are unavailable, or null if they are available. Runs must be
     * deterministic, but from QEMU 10.2 on, the host's timing can decide when the two CPUs take turns.
     */
    @Override
    public @Nullable String whyOnlyOneCpu() {
        QemuVersion qemu = host.qemuVersion();
        if (qemu.isDeterministicOnTwoCpus()) {
            return null;
        }
        // The user reads this as the reason why runs on two CPUs are unavailable.
        return "they may not repeat in QEMU " + qemu + ", only in 10.0 and 10.1";
    }

    // Other queries.

    /** The settings that the kernel has refused while this VM booted, each with the name of the errno. */
    public Map<Setting, String> refusedSettings(Vm vm) {
        Map<Setting, String> refused = new LinkedHashMap<>();
        vm.bootTrace()
                .refusedSettings()
                .forEach((index, result) -> refused.put(settings.get(index), Errno.text(result)));
        return refused;
    }

    /** Whether the plugin reports what the kernel does to page tables and TLBs. See also {@link #reportsStatePart}. */
    public boolean isMonitored() {
        return !List.of(parameters.split(" ")).contains(NO_MONITORS);
    }

    /** Returns QEMU's command line, wrapped in the command that starts the sandbox. */
    public List<String> confinedCommand() {
        return host.sandbox().withReadable(host.plugin(), image, initramfs).wrap(command());
    }

    /** Returns QEMU's command line. */
    public List<String> command() {
        return QemuCommand.of(this);
    }
}
