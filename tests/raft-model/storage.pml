/* One replica's Raft log in its two stores: records in the partition log, control entries in the hard state.
 * safety.pml assumes that a failure leaves a prefix of the log. This model shows that for a failure between any two writes. */
#include "common.pml"

/* Bounds. A fault is a crash or a truncation. */
hidden byte ENTRIES, FAULTS;
#define ENTRIES_MAX 6

/* Switches: each removes one rule. */
hidden byte NO_CONTROLS_FIRST, NO_TRUNCATION_ORDER, NO_RECOVERY_STORE, NO_DROPPED_COUNT;

/* Properties. */
hidden byte recovers_prefix, keeps_acknowledged;

/* The log by index. An entry is unique and not 0; control entries are odd. Entries after `end` are being truncated. */
byte entry[ENTRIES_MAX], end, acknowledged, faults;
#define NEW_ENTRY(is_control) (2 * (1 + end + ENTRIES_MAX * faults) + is_control)
#define IS_CONTROL(i) (entry[i] % 2)

/* The partition log, by offset. */
byte record[ENTRIES_MAX], log_start, log_end;

/* ControlEntries in the hard state. */
byte control[ENTRIES_MAX], control_offset[ENTRIES_MAX], dropped;

/* Effects that are still to be executed. */
bool must_store, must_append, must_truncate;
#define IS_IDLE (!must_store && !must_append && !must_truncate)

byte choice;
hidden byte k, n, at;

inline count_records(before) {
    at = 0;
    for (k : 0 .. ENTRIES - 1) { at = at + (k < before && !IS_CONTROL(k)) }
}

inline forget_truncated() {
    for (k : end .. ENTRIES - 1) { entry[k] = 0 }
}

inline truncate_records(length) {
    for (k : length .. ENTRIES - 1) { record[k] = 0 }
    log_end = length
}

inline add(is_control) {
    printf("entry %d, control: %d\n", end, is_control);
    entry[end] = NEW_ENTRY(is_control); end++;
    must_store = must_store || is_control; must_append = must_append || !is_control
}

/* PersistHardState */
inline store() {
    printf("stores the hard state\n");
    at = 0; n = 0; dropped = 0;
    for (k : 0 .. ENTRIES - 1) {
        control[k] = 0; control_offset[k] = 0;
        if
        :: k >= end -> skip
        :: k < end && !IS_CONTROL(k) -> at++
        :: k < end && IS_CONTROL(k) && at < log_start -> dropped = dropped + !NO_DROPPED_COUNT
        :: else -> control[n] = entry[k]; control_offset[n] = at; n++
        fi
    }
    must_store = false
}

/* AppendProposed and AppendReceived, one record at a time. */
inline append() {
    printf("writes offset %d\n", log_end);
    at = 0;
    for (k : 0 .. end - 1) {
        WHEN(!IS_CONTROL(k)) WHEN(at == log_end) record[at] = entry[k] END; at++ END
    }
    log_end++; must_append = log_end < at
}

/* ControlEntries.Recover and RaftLog: every surviving entry must get the index that it had. */
inline recover() {
    end = dropped; n = 0;
    for (at : 0 .. log_end) {
        do
        :: n < ENTRIES && control[n] && control_offset[n] == at ->
            CHECK(recovers_prefix, end < ENTRIES && entry[end] == control[n]);
            end++; n++
        :: else -> break
        od;
        WHEN(at < log_end) CHECK(recovers_prefix, at < log_start || (end < ENTRIES && entry[end] == record[at])); end++ END
    }
    forget_truncated();
    must_store = n < ENTRIES && control[n] && !NO_RECOVERY_STORE; must_append = false; must_truncate = false
}

/* A power cut removes any suffix of the records. It may take an acknowledged entry only together with an acknowledged record. */
inline crash() {
    printf("crashes and keeps %d records\n", choice);
    faults++;
    count_records(acknowledged);
    WHEN(choice < at) acknowledged = 0 END;
    truncate_records(choice);
    recover();
    CHECK(keeps_acknowledged, end >= acknowledged)
}

/* RaftState.TruncateTo */
inline truncate() {
    count_records(choice);
    WHEN(at >= log_start)
        printf("truncates to index %d\n", choice);
        for (k : choice .. end - 1) { must_store = must_store || IS_CONTROL(k) }
        must_truncate = at < log_end; end = choice; acknowledged = MIN(acknowledged, end); faults++
    END
}

init {
    d_step {
        OPTION(ENTRIES); OPTION(FAULTS);
        OPTION(NO_CONTROLS_FIRST); OPTION(NO_TRUNCATION_ORDER); OPTION(NO_RECOVERY_STORE); OPTION(NO_DROPPED_COUNT);
        assert(ENTRIES > 0 && ENTRIES <= ENTRIES_MAX)
    };
    do
    :: atomic {    /* one request, with any mix of entries */
        IS_IDLE ->
        d_step { forget_truncated(); acknowledged = end };
        do
        :: d_step { end < ENTRIES -> add(0) }
        :: d_step { end < ENTRIES -> add(1) }
        :: break
        od;
        skip
    }
    :: d_step { !must_truncate || NO_TRUNCATION_ORDER -> store() }    /* also for other reasons, such as a vote */
    :: d_step { must_append && (!must_store || NO_CONTROLS_FIRST) -> append() }
    :: d_step { must_truncate -> count_records(end); truncate_records(at); must_truncate = false }
    :: d_step { IS_IDLE && log_start < log_end -> log_start++; printf("starts at offset %d\n", log_start) }
    :: atomic { IS_IDLE && faults < FAULTS && end > 0 -> select (choice : 0 .. end - 1); d_step { truncate(); choice = 0 } }
    :: atomic { faults < FAULTS -> select (choice : log_start .. log_end); d_step { crash(); choice = 0 } }
    od
}
