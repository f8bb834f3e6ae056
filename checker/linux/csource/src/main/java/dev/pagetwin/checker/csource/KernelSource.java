package dev.pagetwin.checker.csource;

import java.util.List;

/** The files of Linux that can run in the model. */
public enum KernelSource {
    MTESWAP(Shim.TAGS, "arch/arm64/mm/mteswap.c"),
    COPYPAGE(Shim.TAGS, "arch/arm64/mm/copypage.c"),
    /** In older kernels, its {@code mte_sync_tags} calls into {@code mteswap.c}. */
    MTE(Shim.TAGS, "arch/arm64/kernel/mte.c", "arch/arm64/mm/mteswap.c"),
    CONTPTE(Shim.TABLES, "arch/arm64/mm/contpte.c"),
    ADI(Shim.ADI, "arch/sparc/kernel/adi_64.c");

    private final Shim shim;
    private final List<String> files;

    KernelSource(Shim shim, String... files) {
        this.shim = shim;
        this.files = List.of(files);
    }

    public String path() {
        return files.get(0);
    }

    /** The file, and those that it is linked with. */
    public List<String> files() {
        return files;
    }

    /** The headers that the file takes from its tree. All others are stubs. */
    public List<String> headers() {
        return shim.treeHeaders();
    }
}
