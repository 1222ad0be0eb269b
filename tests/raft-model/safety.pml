/* Raft with an appointed first leader, and records that count before they are flushed. See docs/development/raft-model.md.
 * There are no timers: a replica may start an election, vote or stay silent at any time. That includes all that quiescence does.
 * A process crash keeps the hard state and the log, so a replica that stays silent stands for it, too. */
#include "common.pml"

/* Bounds. Those in the second line are 0 or 1. */
hidden byte EPOCHS, RECORDS, POWER_CUTS;
hidden byte DELAY_VOTES, DELAY_APPENDS, DELAY_ACKS, DIVERGED;
#define EPOCHS_MAX 4
#define RECORDS_MAX 2

/* Switches: each removes one rule. */
hidden byte NO_UNSURE_VOTES, NO_UNANIMITY, NO_CATCH_UP, NO_MATCH_RESET, NO_STALE_ACK_CHECK, NO_REGAIN_CHECK, NO_LOSS_EPOCH,
    NO_APPOINTED_STATE, NO_FIRST_START_ONLY, NO_PREV_EPOCH_CHECK;

/* Claims more than holds: that a committed record survives while any voter still has it. */
hidden byte CLAIM_ANY_COPY;

/* Properties. */
hidden byte election_safety, log_matching, leader_completeness, commit_kept;

mtype = { Follower, Candidate, Leader, VoteRequest, VoteResponse, AppendRequest, AppendResponse };

typedef Core {
    byte epoch, vote, cuts, unsure, loss_epoch;    /* HardState and PowerLoss */
    byte log[RECORDS_MAX], end, commit;            /* RaftLog; 0 is no record */
    mtype role;
    byte votes, sure_votes, voters_loss_epoch;     /* Election */
    byte match[N], known_cuts[N], catch_up_to[N]   /* FollowerProgress */
};

typedef Message {
    mtype kind;
    byte from, to, epoch, offset, prev_epoch, record, commit, cuts, unsure, loss_epoch, granted
};

Core r[N];
Message m;          /* being delivered; empty between steps */
Message delayed;

/* History, which only the properties read. */
byte leaders[EPOCHS_MAX + 1], committed[RECORDS_MAX], committed_in[RECORDS_MAX];

hidden byte k, n, me, peer, result;

/* The tens of a record are its epoch. The units tell it from one of an earlier leadership in the same epoch. */
#define NEW_RECORD(i) (10 * r[i].epoch + leaders[r[i].epoch])
#define EPOCH_OF(record) ((record) / 10)
#define EPOCH_BEFORE(i, offset) ((offset) == 0 -> 0 : EPOCH_OF(r[i].log[(offset) - 1]))
#define LAST_EPOCH(i) EPOCH_BEFORE(i, r[i].end)
#define LACKS(i, offset) (committed[offset] && committed_in[offset] <= r[i].epoch && r[i].log[offset] != committed[offset])

/* ---- Properties ---- */

inline check_logs() {
    for (n : 0 .. N - 1) {
        peer = (n + 1) % N;
        result = true;    /* the two logs are identical so far */
        for (k : 0 .. RECORDS - 1) {
            result = result && r[n].log[k] == r[peer].log[k];
            CHECK(log_matching, result || !r[n].log[k] || EPOCH_OF(r[n].log[k]) != EPOCH_OF(r[peer].log[k]));
            CHECK(leader_completeness, r[n].role != Leader || !LACKS(n, k))
        }
    }
}

/* The one exception to leader completeness: an election without a sure majority, where no sure voter has the record. */
inline allow_loss() {
    for (k : 0 .. RECORDS - 1) {
        WHEN(LACKS(me, k))
            for (n : 0 .. N - 1) { CHECK(leader_completeness, (r[n].unsure && !CLAIM_ANY_COPY) || r[n].log[k] != committed[k]) }
            committed[k] = 0; committed_in[k] = 0
        END
    }
}

inline record_commit() {
    for (k : 0 .. r[me].commit - 1) {
        WHEN(!committed[k] || (committed[k] == r[me].log[k] && r[me].epoch < committed_in[k]))
            committed[k] = r[me].log[k]; committed_in[k] = r[me].epoch
        END;
        CHECK(leader_completeness, committed[k] == r[me].log[k])
    }
}

/* ---- RaftState ---- */

inline become(i, new_role) {
    r[i].role = new_role; r[i].votes = 0; r[i].sure_votes = 0; r[i].voters_loss_epoch = 0;
    for (n : 0 .. N - 1) { r[i].match[n] = 0; r[i].known_cuts[n] = 0; r[i].catch_up_to[n] = 0 }
}

inline truncate(i, length) {
    for (k : length .. RECORDS - 1) { r[i].log[k] = 0 }
    r[i].end = length
}

inline follow_loss(reported) {
    WHEN(reported > r[me].loss_epoch && !NO_LOSS_EPOCH) r[me].loss_epoch = reported; r[me].commit = 0 END
}

/* ---- Messages ---- */

inline clear(a) {
    a.kind = 0; a.from = 0; a.to = 0; a.epoch = 0; a.offset = 0; a.prev_epoch = 0;
    a.record = 0; a.commit = 0; a.cuts = 0; a.unsure = 0; a.loss_epoch = 0; a.granted = 0
}

inline copy(a, b) {
    b.kind = a.kind; b.from = a.from; b.to = a.to; b.epoch = a.epoch; b.offset = a.offset; b.prev_epoch = a.prev_epoch;
    b.record = a.record; b.commit = a.commit; b.cuts = a.cuts; b.unsure = a.unsure; b.loss_epoch = a.loss_epoch; b.granted = a.granted
}

inline send(type, i, j) { clear(m); m.kind = type; m.from = i; m.to = j; m.epoch = r[i].epoch }

/* ---- Election ---- */

inline take_vote(id, voter, is_unsure, reported) {
    r[id].votes = r[id].votes | BIT(voter);
    r[id].voters_loss_epoch = MAX(r[id].voters_loss_epoch, reported);
    WHEN(!is_unsure || NO_UNSURE_VOTES) r[id].sure_votes = r[id].sure_votes | BIT(voter) END
}

inline on_vote_request() {
    result = m.epoch == r[me].epoch && (r[me].vote == NONE || r[me].vote == peer) &&
        (m.prev_epoch > LAST_EPOCH(me) || (m.prev_epoch == LAST_EPOCH(me) && m.offset >= r[me].end));
    send(VoteResponse, me, peer);
    WHEN(result) r[me].vote = peer; m.granted = true; m.unsure = r[me].unsure; m.loss_epoch = r[me].loss_epoch END
}

inline on_vote_granted() {
    take_vote(me, peer, m.unsure, m.loss_epoch);
    WHEN(COUNT(r[me].sure_votes) >= MAJORITY || COUNT(r[me].votes) == N || NO_UNANIMITY)
        printf("%d leads epoch %d\n", me, r[me].epoch);
        leaders[r[me].epoch]++;
        CHECK(election_safety, leaders[r[me].epoch] == 1);
        follow_loss(r[me].voters_loss_epoch);
        WHEN(COUNT(r[me].sure_votes) < MAJORITY) r[me].loss_epoch = r[me].epoch; allow_loss() END;
        r[me].unsure = false;
        become(me, Leader)
    END
}

/* ---- Replication and FollowerReplication ---- */

inline send_append(src, dst, start, value) {
    send(AppendRequest, src, dst);
    m.offset = start; m.prev_epoch = EPOCH_BEFORE(src, start); m.record = value; m.commit = r[src].commit; m.loss_epoch = r[src].loss_epoch;
    m.cuts = (r[src].match[dst] >= r[src].catch_up_to[dst] || NO_CATCH_UP -> r[src].known_cuts[dst] : 0)    /* RegainedAfter */
}

inline on_append_request() {
    result = 0;    /* the acknowledged end; a refusal acknowledges nothing */
    WHEN(m.epoch == r[me].epoch)
        become(me, Follower);
        follow_loss(m.loss_epoch);
        WHEN(m.cuts == r[me].cuts || (m.cuts && NO_REGAIN_CHECK)) r[me].unsure = false END;
        if
        :: m.offset <= r[me].end && (EPOCH_BEFORE(me, m.offset) == m.prev_epoch || (m.record && NO_PREV_EPOCH_CHECK)) ->
            WHEN(m.record && EPOCH_OF(r[me].log[m.offset]) != EPOCH_OF(m.record))
                CHECK(commit_kept, m.offset >= r[me].commit);
                truncate(me, m.offset);
                r[me].log[m.offset] = m.record; r[me].end++
            END;
            result = MAX(m.offset + (m.record != 0), r[me].commit);
            r[me].commit = MAX(r[me].commit, MIN(m.commit, result))
        :: else -> CHECK(commit_kept, m.offset > r[me].commit)
        fi
    END;
    send(AppendResponse, me, peer); m.offset = result; m.cuts = r[me].cuts
}

inline on_append_response() {
    WHEN(m.cuts > r[me].known_cuts[peer])
        r[me].known_cuts[peer] = m.cuts; r[me].catch_up_to[peer] = r[me].end;
        WHEN(!NO_MATCH_RESET) r[me].match[peer] = 0 END
    END;
    WHEN((m.cuts == r[me].known_cuts[peer] || NO_STALE_ACK_CHECK) && m.offset <= r[me].end)
        r[me].match[peer] = MAX(r[me].match[peer], m.offset);
        WHEN(r[me].match[peer] >= r[me].catch_up_to[peer]) r[me].catch_up_to[peer] = 0 END;    /* saves states */
        /* The leader and one follower are a majority. */
        WHEN(m.offset > r[me].commit && EPOCH_BEFORE(me, m.offset) == r[me].epoch)
            printf("%d commits to %d\n", me, m.offset);
            r[me].commit = m.offset;
            record_commit()
        END
    END
}

/* RaftCore.Step. Replaces a request in m with its response. */
inline step() {
    me = m.to; peer = m.from;
    printf("%d > %d ", peer, me); printm(m.kind); printf(" epoch %d offset %d record %d cuts %d\n", m.epoch, m.offset, m.record, m.cuts);
    WHEN(m.epoch > r[me].epoch) r[me].epoch = m.epoch; r[me].vote = NONE; become(me, Follower) END;
    if
    :: m.kind == VoteRequest -> on_vote_request()
    :: m.kind == AppendRequest -> on_append_request()
    :: m.kind == VoteResponse && m.epoch == r[me].epoch && r[me].role == Candidate && m.granted -> on_vote_granted(); clear(m)
    :: m.kind == AppendResponse && m.epoch == r[me].epoch && r[me].role == Leader -> on_append_response(); clear(m)
    :: else -> clear(m)
    fi
}

/* ---- What can happen ---- */

inline lose_power() {
    printf("%d loses power and keeps %d records\n", i, kept);
    truncate(i, kept);
    r[i].cuts++; r[i].unsure = true; r[i].commit = MIN(r[i].commit, kept);
    become(i, Follower);
    WHEN(NO_FIRST_START_ONLY && i == APPOINTED && r[i].epoch == 1) r[i].role = Leader; leaders[1]++ END
}

/* In a new group replicas 1 and 2 are interchangeable, so let 1 be the first of them to become a candidate. */
#define IS_MIRROR_IMAGE(i) (i == 2 && r[1].epoch <= 2 && r[1].vote != 1)
#define MAY_DELAY (m.kind == AppendRequest -> DELAY_APPENDS : (m.kind == AppendResponse -> DELAY_ACKS : DELAY_VOTES))

/* A message of an earlier epoch is only refused. Dropping it saves states. */
inline drop_obsolete() { WHEN(delayed.epoch < r[delayed.to].epoch) clear(delayed) END }

proctype Replica(byte i) {
    byte kept;
    do
    :: d_step { i == 0 -> check_logs(); skip }    /* once in every state */
    :: d_step {
        r[i].role == Leader && r[i].end < RECORDS -> printf("%d appends\n", i);
        k = r[i].end; r[i].log[k] = NEW_RECORD(i); r[i].end++
    }
    :: atomic {
        r[0].cuts + r[1].cuts + r[2].cuts < POWER_CUTS ->
        select (kept : 0 .. r[i].end);
        d_step { lose_power(); kept = 0 }
    }
    :: d_step {
        r[i].epoch < EPOCHS && !IS_MIRROR_IMAGE(i) ->
        r[i].epoch++; r[i].vote = i; become(i, Candidate); take_vote(i, i, r[i].unsure, r[i].loss_epoch);
        drop_obsolete();
        printf("%d is a candidate in epoch %d\n", i, r[i].epoch)
    }
    od
}

/* One request from i to j, and its response. Each is delivered, lost or delayed. The delayed one can arrive any number of times. */
proctype Link(byte i, j) {
    byte at;
    do
    :: atomic {
        if
        :: d_step { r[i].role == Candidate -> send(VoteRequest, i, j); m.offset = r[i].end; m.prev_epoch = LAST_EPOCH(i) }
        :: r[i].role == Leader ->
            select (at : r[i].match[j] .. r[i].end);
            if
            :: d_step { at < r[i].end -> send_append(i, j, at, r[i].log[at]); at = 0 }
            :: d_step { send_append(i, j, at, 0); at = 0 }
            fi
        :: d_step { delayed.kind && delayed.from == i && delayed.to == j -> printf("delayed: "); copy(delayed, m) }
        fi;
        do
        :: d_step { m.kind -> step() }
        :: d_step { m.kind && MAY_DELAY -> copy(m, delayed); clear(m) }
        :: d_step { m.kind == VoteResponse || m.kind == AppendResponse -> clear(m) }
        :: !m.kind -> break
        od;
        drop_obsolete()
    }
    od
}

/* A later start, as in figure 8 of the Raft paper. 0 and 1 each wrote a record alone, in epochs 1 and 2.
 * Then 2 elected 0 in epoch 3, and they committed the record of 0 together with a control record. */
inline diverge() {
    for (n : 0 .. N - 1) {
        r[n].epoch = 3; leaders[n + 1] = 1;
        WHEN(n != 1) r[n].log[0] = 11; r[n].log[1] = 31; r[n].end = 2; r[n].commit = 2 END
    }
    r[1].log[0] = 21; r[1].end = 1; r[1].vote = NONE;
    r[0].match[2] = 2; me = 0; record_commit()
}

init {
    atomic {
        d_step {
            OPTION(EPOCHS); OPTION(RECORDS); OPTION(POWER_CUTS);
            OPTION(DELAY_VOTES); OPTION(DELAY_APPENDS); OPTION(DELAY_ACKS); OPTION(DIVERGED); OPTION(CLAIM_ANY_COPY);
            OPTION(NO_UNSURE_VOTES); OPTION(NO_UNANIMITY); OPTION(NO_CATCH_UP); OPTION(NO_MATCH_RESET); OPTION(NO_STALE_ACK_CHECK);
            OPTION(NO_REGAIN_CHECK); OPTION(NO_LOSS_EPOCH); OPTION(NO_APPOINTED_STATE); OPTION(NO_FIRST_START_ONLY);
            OPTION(NO_PREV_EPOCH_CHECK);
            assert(EPOCHS > 0 && EPOCHS <= EPOCHS_MAX && RECORDS > 0 && RECORDS <= RECORDS_MAX);
            for (n : 0 .. N - 1) {
                r[n].role = Follower; r[n].vote = NONE;
                WHEN(n == APPOINTED || !NO_APPOINTED_STATE) r[n].epoch = 1; r[n].vote = APPOINTED END
            }
            r[APPOINTED].role = Leader; leaders[1] = 1;
            WHEN(DIVERGED) assert(RECORDS == 2); diverge() END
        };
        start_processes()
    }
}
