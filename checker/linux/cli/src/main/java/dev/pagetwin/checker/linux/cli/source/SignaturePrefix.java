package dev.pagetwin.checker.linux.cli.source;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.csource.SourceDesign;

/** Precedes the signatures of patched C files, so that a baseline of the base cannot accept the patch's failure. */
public record SignaturePrefix(String text) {
    /** Empty if the files have no unpatched version to compare with. */
    static SignaturePrefix of(SourceDesign design) {
        boolean hasUnpatchedVersion = design.inheritedFailures() != null;
        return new SignaturePrefix(hasUnpatchedVersion ? "only with the patch: " : "");
    }

    boolean marksPatchedFiles() {
        return !text.isEmpty();
    }

    String addTo(String signature) {
        return marksPatchedFiles() ? text + signature.strip() : signature;
    }

    TestResult addToSignatureOf(TestResult failure) {
        return failure.withSignature(addTo(failure.signature()));
    }
}
