package javacluster.internal;

import com.sun.tools.javac.code.Symbol.VarSymbol;
import com.sun.tools.javac.tree.JCTree.JCStatement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The data flow in one loop, and the check that follows from it. {@link LoopSlice} records the flow.
 *
 * <p>A <i>place</i> is a variable, a field of all objects, or the contents of all objects of one kind. A place is
 * <i>deciding</i> if its value flows into {@link Sink#COURSE}. Each deciding place that the loop writes must be compared
 * by the check. Where that is impossible, the statements that write the place become opaque.
 */
final class LoopState {
    /** The two ends of a flow that are not places. */
    enum Sink {
        /** Conditions, and the operands of anything that can throw. */
        COURSE,
        NOWHERE
    }

    /** Statements whose effect is unknown. A proof covers only rounds in which none of them runs. */
    final Set<JCStatement> opaque = new HashSet<>();

    /** The variables whose values must repeat. */
    final Set<VarSymbol> compared = new LinkedHashSet<>();

    /** Variables with a collection, whose class must be one that calls no code of the program. */
    final Set<VarSymbol> collections = new LinkedHashSet<>();

    /** Those of {@link #collections} whose elements reach the JDK without a cast. They must hold only strings and boxes. */
    final Set<VarSymbol> collectionsOfValues = new HashSet<>();

    /** The fields {@code System.out} and {@code System.err}, whose streams must call no code of the program either. */
    final Set<VarSymbol> streams = new LinkedHashSet<>();

    /** The variables that the explanation names. */
    final Set<VarSymbol> shown = new LinkedHashSet<>();

    /** Whether the loop compares two objects with {@code ==}, so that equal strings or boxes are not the same state. */
    boolean usesIdentity;

    private final Map<Object, Set<Object>> sources = new HashMap<>();
    private final Map<Object, List<JCStatement>> writers = new LinkedHashMap<>();
    private final Set<Object> incomparable = new HashSet<>();
    private final Set<Object> deciding = new HashSet<>();

    void addFlow(Object place, Object target) {
        sources.computeIfAbsent(target, none -> new HashSet<>()).add(place);
    }

    /** @param isComparable whether the check can read the very variable that the statement writes */
    void addWriter(Object place, JCStatement statement, boolean isComparable) {
        writers.computeIfAbsent(place, none -> new ArrayList<>()).add(statement);
        if (!isComparable) {
            incomparable.add(place);
        }
    }

    int countWriters(Object place) {
        return writers.getOrDefault(place, List.of()).size();
    }

    /** Valid after {@link #resolve}. */
    boolean isDeciding(Object place) {
        return deciding.contains(place);
    }

    /** Chooses the compared variables and the further opaque statements, once the whole flow is known. */
    void resolve() {
        Deque<Object> pending = new ArrayDeque<>(List.of(Sink.COURSE));
        while (!pending.isEmpty()) {
            for (Object source : sources.getOrDefault(pending.pop(), Set.of())) {
                if (deciding.add(source)) {
                    pending.add(source);
                }
            }
        }
        writers.forEach((place, statements) -> {
            if (!deciding.contains(place)) {
                return;
            }
            // The check sees a collection's class only at the start of a round, so its variable must not change.
            if (incomparable.contains(place) || collections.contains(place)) {
                opaque.addAll(statements);
            } else {
                compared.add((VarSymbol) place);
            }
        });
    }
}
