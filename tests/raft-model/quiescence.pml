/* Quiescence never leaves a connected majority without a working leader. See docs/development/raft-model.md.
 * The search visits every state that faults and arbitrary timing can produce. From each, Recovery runs the group without faults
 * and checks the outcome. The log holds at most one record, so logs never conflict; safety.pml covers conflicts. */
#include "common.pml"

/* Bounds. DELAY and LATE_START are 0 or 1. */
hidden byte EPOCHS, FAULTS, DELAY, LATE_START;
#define ROUNDS 8

/* Switches: each removes one rule. */
hidden byte NO_WAKE_ON_LOST, NO_WAKE_ON_BACK, NO_WAKE_ON_PROPOSAL, NO_WAKE_BY_OLD_LEADER, NO_WAKE_BY_MEMBER, NO_WAIT_FOR_ALL,
    NO_LOST_AT_START;

/* Properties. */
hidden byte has_leader, quiesces;

mtype = { NotStarted, Follower, Candidate, Leader, Connected, Broken, Lost };

typedef Core {
    mtype role;
    byte epoch, leader, end, quiet;
    byte ending, matched, confirmed;    /* a leader's: IsEnding, the followers that have its log, those that answered IsQuiesced */
    mtype link[N]                       /* Broken: the link has failed, but PeerLost is not reported yet */
};

Core r[N];
byte down[N], faults;
byte delayed_from, delayed_to, delayed_epoch, delayed_end;    /* a heartbeat with IsLast; epoch 0 is none */
bool recovered;

hidden byte a, b, round_number, granted, heard;

#define OTHERS(i) (BIT(N) - 1 - BIT(i))
#define DOWN(i, j) down[N - (i) - (j)]    /* a link is indexed by the node that it does not touch */
#define PEERS(i, status) ((r[i].link[0] == status) | (r[i].link[1] == status) << 1 | (r[i].link[2] == status) << 2)
#define LIVE(i) (OTHERS(i) & ~PEERS(i, Lost))
#define REACHES(i, j) (r[i].link[j] == Connected && r[j].link[i] == Connected && r[j].role != NotStarted)
#define IS_IDLE(i) (LIVE(i) && (NO_WAIT_FOR_ALL -> LIVE(i) & r[i].matched : !(LIVE(i) & ~r[i].matched)))
#define ALL_CONFIRMED(i) (NO_WAIT_FOR_ALL -> r[i].confirmed : !(LIVE(i) & ~r[i].confirmed))
#define ACTIVE_LEADER(i) (r[i].role == Leader && !r[i].quiet)
#define MAY_TIME_OUT(i) ((r[i].role == Follower || r[i].role == Candidate) && !r[i].quiet)

/* ---- RaftCore ---- */

inline wake(i) { r[i].quiet = false; r[i].ending = false; r[i].confirmed = 0 }

inline become(self, new_role, new_leader) { r[self].role = new_role; r[self].leader = new_leader; r[self].matched = 0; wake(self) }

inline follow_epoch(id, seen) { WHEN(seen > r[id].epoch) r[id].epoch = seen; become(id, Follower, NONE) END }

inline set_peer(i, j, status, ignored) {
    r[i].link[j] = status;
    WHEN((r[i].role == Leader || r[i].leader == j) && !ignored) wake(i) END
}

/* LeadOn and AwaitLeader: a new group starts quiesced. */
inline first_start(i) {
    r[i].epoch = 1; r[i].leader = APPOINTED;
    if
    :: i == APPOINTED -> r[i].role = Leader; r[i].matched = OTHERS(i); r[i].quiet = true
    :: else -> r[i].role = Follower; r[i].quiet = r[i].link[APPOINTED] != Lost || NO_LOST_AT_START
    fi
}

/* ---- Replication, FollowerReplication and Quietness ---- */

inline on_append(src, dst, sent_epoch, sent_end, is_last) {
    WHEN(sent_epoch >= r[dst].epoch)
        r[dst].epoch = sent_epoch; become(dst, Follower, src);
        r[dst].end = MAX(r[dst].end, sent_end); r[dst].quiet = is_last
    END
}

inline on_response(i, j) {
    follow_epoch(i, r[j].epoch);
    WHEN(r[i].role == Leader)
        r[i].matched = r[i].matched | BIT(j);
        WHEN(r[j].quiet) r[i].confirmed = r[i].confirmed | BIT(j) END;
        r[i].quiet = r[i].ending && IS_IDLE(i) && ALL_CONFIRMED(i)
    END
}

/* ---- Election ---- */

/* A leader, a quiesced follower and a follower that has just heard its leader refuse. Sets granted. */
inline on_vote_request(src, dst, for_epoch, is_pre_vote) {
    WHEN(r[dst].leader == src && for_epoch > r[dst].epoch && !NO_WAKE_BY_OLD_LEADER) wake(dst) END;
    granted = for_epoch > r[dst].epoch && MAY_TIME_OUT(dst) && !(heard & BIT(dst));
    WHEN(granted && !is_pre_vote) follow_epoch(dst, for_epoch) END;
    granted = granted && r[src].end >= r[dst].end;
    WHEN(r[dst].role == Leader && !NO_WAKE_BY_MEMBER) wake(dst) END
}

inline pre_vote(i, j) {
    become(i, Follower, NONE);
    on_vote_request(i, j, r[i].epoch + 1, true);
    follow_epoch(i, r[j].epoch);
    WHEN(granted && (r[i].epoch < EPOCHS || recovered)) r[i].epoch++; r[i].role = Candidate END
}

inline vote(i, j) {
    on_vote_request(i, j, r[i].epoch, false);
    follow_epoch(i, r[j].epoch);
    WHEN(granted) become(i, Leader, i) END
}

/* ---- What can happen ---- */

inline forget_delayed() { delayed_from = 0; delayed_to = 0; delayed_epoch = 0; delayed_end = 0 }

inline break_link(i, j) {
    DOWN(i, j) = true;
    WHEN(r[i].link[j] == Connected) r[i].link[j] = Broken END;
    WHEN(r[j].link[i] == Connected) r[j].link[i] = Broken END
}

proctype Replica(byte i) provided (!recovered) {
    do
    :: d_step { r[i].role == NotStarted -> printf("%d starts\n", i); first_start(i) }
    :: d_step {
        r[i].role == Leader && r[i].end == 0 -> printf("%d appends\n", i);
        r[i].end = 1; r[i].matched = 0;
        WHEN(!NO_WAKE_ON_PROPOSAL) wake(i) END
    }
    :: d_step { ACTIVE_LEADER(i) && !r[i].ending && IS_IDLE(i) -> printf("%d is idle\n", i); r[i].ending = true }
    :: d_step { r[i].quiet || r[i].ending -> printf("%d is activated by its caller\n", i); wake(i) }
    :: d_step { ACTIVE_LEADER(i) || MAY_TIME_OUT(i) -> printf("%d times out\n", i); become(i, Follower, NONE) }
    :: d_step {
        /* A node that stays down is one whose links are never repaired. */
        faults < FAULTS && r[i].role != NotStarted -> printf("%d crashes\n", i);
        for (b : 0 .. N - 1) { WHEN(b != i) break_link(i, b); r[i].link[b] = Lost END }
        WHEN(delayed_to == i) forget_delayed() END;
        faults++; become(i, Follower, NONE)
    }
    od
}

proctype Link(byte i, j) provided (!recovered) {
    do
    :: atomic {
        d_step {
            ACTIVE_LEADER(i) && REACHES(i, j) -> printf("%d > %d append, last %d\n", i, j, r[i].ending);
            on_append(i, j, r[i].epoch, r[i].end, r[i].ending)
        };
        if
        :: d_step { on_response(i, j) }
        :: printf("the response is lost\n")
        fi
    }
    :: d_step {
        DELAY && ACTIVE_LEADER(i) && r[i].ending && REACHES(i, j) ->
        delayed_from = i; delayed_to = j; delayed_epoch = r[i].epoch; delayed_end = r[i].end
    }
    :: d_step {
        delayed_epoch && delayed_from == i && delayed_to == j -> printf("%d > %d delayed last heartbeat\n", i, j);
        on_append(i, j, delayed_epoch, delayed_end, true)
    }
    :: d_step { MAY_TIME_OUT(i) && REACHES(i, j) -> printf("%d > %d pre-vote\n", i, j); pre_vote(i, j) }
    :: d_step { r[i].role == Candidate && REACHES(i, j) -> printf("%d > %d vote\n", i, j); vote(i, j) }
    :: d_step { i < j && !DOWN(i, j) && faults < FAULTS -> printf("link %d-%d fails\n", i, j); faults++; break_link(i, j) }
    :: d_step {
        r[i].link[j] == Broken -> printf("%d: PeerLost(%d)\n", i, j);
        set_peer(i, j, Lost, NO_WAKE_ON_LOST);
        WHEN(delayed_from == j && delayed_to == i) forget_delayed() END
    }
    :: d_step {
        r[i].link[j] == Lost -> printf("%d: PeerBack(%d)\n", i, j);
        DOWN(i, j) = false; set_peer(i, j, Connected, NO_WAKE_ON_BACK)
    }
    od
}

/* ---- Properties ---- */

#define REPORTED(i, j) (r[i].link[j] == r[j].link[i] && r[i].link[j] != Broken && r[i].role != NotStarted)
#define FOLLOWS(j, i) (!REACHES(i, j) || (r[j].leader == i && r[j].epoch == r[i].epoch && r[j].end >= r[i].end))
#define WORKS(i) (r[i].role == Leader && LIVE(i) && FOLLOWS(0, i) && FOLLOWS(1, i) && FOLLOWS(2, i))
#define ALL_QUIET (r[0].quiet && r[1].quiet && r[2].quiet)

/* One election timeout without message loss. Quiesced replicas get no ticks. */
inline run_round() {
    for (a : 0 .. N - 1) {
        WHEN(ACTIVE_LEADER(a))
            r[a].ending = IS_IDLE(a);
            for (b : 0 .. N - 1) {
                WHEN(r[a].role == Leader && REACHES(a, b))
                    on_append(a, b, r[a].epoch, r[a].end, r[a].ending); on_response(a, b);
                    WHEN(r[a].role == Leader) heard = heard | BIT(b) END
                END
            }
            WHEN(!LIVE(a)) become(a, Follower, NONE) END
        END
    }
    for (a : 0 .. N - 1) {
        for (b : 0 .. N - 1) {
            WHEN(MAY_TIME_OUT(a) && !(heard & BIT(a)) && REACHES(a, b))
                pre_vote(a, b);
                WHEN(granted) vote(a, b); heard = heard | BIT(b) END
            END
        }
    }
    heard = 0
}

/* Starts wherever all replicas run, both ends of each link know its state, and a majority is connected. Failed links stay down. */
proctype Recovery() {
    d_step {
        REPORTED(0, 1) && REPORTED(1, 2) && REPORTED(2, 0) && (LIVE(0) || LIVE(1)) -> printf("faults stop\n");
        recovered = true;
        for (round_number : 1 .. ROUNDS) { WHEN(!ALL_QUIET) run_round() END }
        CHECK(has_leader, WORKS(0) || WORKS(1) || WORKS(2));
        CHECK(quiesces, ALL_QUIET || down[0] || down[1] || down[2])
    }
}

init {
    atomic {
        d_step {
            OPTION(EPOCHS); OPTION(FAULTS); OPTION(DELAY); OPTION(LATE_START);
            OPTION(NO_WAKE_ON_LOST); OPTION(NO_WAKE_ON_BACK); OPTION(NO_WAKE_ON_PROPOSAL); OPTION(NO_WAKE_BY_OLD_LEADER);
            OPTION(NO_WAKE_BY_MEMBER); OPTION(NO_WAIT_FOR_ALL); OPTION(NO_LOST_AT_START);
            for (a : 0 .. N - 1) {
                r[a].role = NotStarted; r[a].leader = NONE;
                r[a].link[(a + 1) % N] = Connected; r[a].link[(a + 2) % N] = Connected;
                WHEN(!LATE_START) first_start(a) END
            }
            assert(EPOCHS > 0)
        };
        start_processes(); run Recovery()
    }
}
