package dev.pagetwin.checker.linux.series.reuse;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the C declarations in which a patch to headers could cause a new error or warning. The build reuses an old
 * object file if the patch changes only declarations that the object does not use. But even an unused inline function
 * can stop compiling, for example when the prototype of a function that it calls has changed.
 *
 * <p>The <em>fingerprint</em> of a declaration is a hash of its text, and of how each name in it was declared before.
 * If the kernel without the patch has the same fingerprint, the declaration is known to compile. All other declarations
 * must be compiled to find out.
 *
 * <p>Most C files start with the same headers. These are analysed only once, and serve as each file's <em>prefix</em>.
 */
public final class Fingerprints {
    /** An odd number with well-mixed bits: 2^64 divided by the golden ratio. */
    private static final long HASH_MULTIPLIER = 0x9e3779b97f4a7c15L;

    /** The hash of a name that has not been declared. */
    private static final long UNDECLARED = 0;

    /** The fingerprints of the headers that precede this code; null if there is no prefix. */
    private final @Nullable Fingerprints prefix;

    /**
     * For each name that is declared after the prefix, a hash of how it was declared. A key such as "tag page" only
     * records that {@code struct page} has been declared.
     */
    private final Map<String, Long> scope = new HashMap<>();

    /** The fingerprints of the declarations after the prefix. */
    private final Set<Long> hashes = new HashSet<>();

    private Fingerprints(@Nullable Fingerprints prefix) {
        this.prefix = prefix;
    }

    /** Returns the fingerprints of some code that follows {@code prefix}, or that stands alone if that is null. */
    public static Fingerprints of(@Nullable Fingerprints prefix, Preprocessed code) {
        Fingerprints fingerprints = new Fingerprints(prefix);
        code.declarations().forEach(fingerprints::declare);
        return fingerprints;
    }

    /** Returns the fingerprints that are missing in {@code base}, which is the same code without the patch. */
    public Set<Long> newSince(Fingerprints base) {
        Set<Long> added = new HashSet<>(hashes);
        added.removeAll(base.hashes);
        return added;
    }

    /**
     * Whether this prefix and another prefix declare the same names in the same way. If so, any code has the same
     * fingerprints after either of them.
     */
    public boolean declaresSameAs(Fingerprints other) {
        return scope.equals(other.scope);
    }

    /** Records a declaration's fingerprint, and what it adds to the scope. */
    private void declare(Declaration declaration) {
        // The declared name is known only for a removable declaration, such as a prototype.
        boolean hasKnownName = !declaration.isAlwaysLive();
        long fingerprint = declaration.text().hashCode();
        for (String name : declaration.mentionedNames()) {
            long howDeclared = hashOfDeclaration(name);
            fingerprint += howDeclared * name.hashCode();
            // Any other declaration, such as a typedef, is assumed to declare each name that it is the first to
            // mention.
            if (howDeclared == UNDECLARED && !hasKnownName) {
                addToScope(name, "mentioned");
            }
        }
        hashes.add(fingerprint);
        // A tag is the name of a struct, union or enum. Declaring a tag again has no effect, so the extra key
        // "tag NAME" makes sure that only the first declaration changes the name's hash.
        for (String tag : declaration.declaredTags()) {
            if (hashOfDeclaration("tag " + tag) == UNDECLARED) {
                addToScope("tag " + tag, "declared");
                addToScope(tag, "declared");
            }
        }
        declaration.definedTags().forEach(tag -> addToScope(tag, "complete"));
        // Users of a function depend on its signature, and not on its body.
        if (hasKnownName) {
            String textBeforeBody = declaration.text().substring(0, declaration.headLength());
            addToScope(declaration.nameIfRemovable(), textBeforeBody);
        }
    }

    /** Mixes a description into the hash of a name. The description is any text that says how the name was declared. */
    private void addToScope(String name, String description) {
        scope.put(name, (hashOfDeclaration(name) + description.hashCode()) * HASH_MULTIPLIER);
    }

    /** Returns the hash of how a name was declared so far, or {@link #UNDECLARED}. */
    private long hashOfDeclaration(String name) {
        Long declared = scope.get(name);
        if (declared != null) {
            return declared;
        }
        return prefix == null ? UNDECLARED : prefix.hashOfDeclaration(name);
    }
}
