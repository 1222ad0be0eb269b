using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Cli.Tests.Support;

/// <summary>A fake broker that describes three nodes: 1 is itself and the controller, and 3 is down. A reassignment completes after it has
/// been polled twice.</summary>
internal sealed class FakeCluster : IAsyncDisposable
{
    private const int PollsUntilReassigned = 2;
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentBag<Task> _clients = [];
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _state = new();
    private readonly Task _accepting;
    private int? _polls;
    private int _fetches;

    public FakeCluster()
    {
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public string Bootstrap => $"127.0.0.1:{Port}";

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The only replica of each partition.</summary>
    public Dictionary<(string Topic, int Partition), int> Partitions { get; } = [];

    /// <summary>Requested assignments with several replicas, which take effect at once. −1 is any node.</summary>
    public Dictionary<(string Topic, int Partition), int[]> Replicated { get; } = [];

    /// <summary>A second replica that is out of sync.</summary>
    public Dictionary<(string Topic, int Partition), int> Lagging { get; } = [];

    /// <summary>The target of each reassignment; −1 if it waits for a node that could take another replica.</summary>
    public Dictionary<(string Topic, int Partition), int> Reassignments { get; } = [];

    /// <summary>Partitions whose ListOffsets requests fail.</summary>
    public HashSet<(string Topic, int Partition)> Silent { get; } = [];

    /// <summary>The data loss that is reported when a node is removed.</summary>
    public string? Loss { get; set; }

    /// <summary>The partitions whose replicas were assigned manually. Cancelling a partition's reassignment removes it from this
    /// set.</summary>
    public HashSet<(string Topic, int Partition)> Placed { get; } = [];

    public HashSet<int> Draining { get; } = [];

    /// <summary>The batches of every partition, and where they end.</summary>
    public (byte[] Batches, long End) Records { get; set; } = ([], 0);

    /// <summary>Further settings of all topics.</summary>
    public List<DescribeConfigsResponse.DescribeConfigsResourceResult> TopicSettings { get; } = [];

    /// <summary>The aborted transactions in <see cref="Records"/>.</summary>
    public IReadOnlyList<FetchResponse.AbortedTransaction> Aborted { get; set; } = [];

    /// <summary>The committed offsets of the only group.</summary>
    public Dictionary<(string Topic, int Partition), long> Committed { get; } = [];

    /// <summary>Instance ids of the group's members.</summary>
    public HashSet<string> Members { get; } = [];

    public List<(string User, int Mechanism)> Credentials { get; } = [];

    /// <summary>APIs that this broker does not have.</summary>
    public HashSet<ApiKey> Missing { get; } = [];

    /// <summary>APIs that this broker has only up to an older version.</summary>
    public Dictionary<ApiKey, short> VersionsMax { get; } = [];

    /// <summary>Whether the broker behaves like Apache Kafka, which cannot drain nodes and rejects −1 (any node) as a replica in a
    /// reassignment.</summary>
    public bool IsApacheKafka { get; init; }

    /// <summary>Two of three fetches get the empty response of an exceeded quota.</summary>
    public bool IsThrottling { get; init; }

    /// <summary>The error for requests to reassign, drain or remove.</summary>
    public (ErrorCode Error, string Message)? Refusal { get; set; }

    /// <summary>The removed nodes, and whether data loss was accepted.</summary>
    public Dictionary<int, bool> Removed { get; } = [];

    /// <summary>Reassignments end without taking effect.</summary>
    public bool LosesReassignments { get; set; }

    public bool HasMajority { get; set; } = true;

    /// <summary>The majority is lost at the first DescribeQuorum request.</summary>
    public bool LosesMajority { get; set; }

    public Task<CliRun> RunAsync(string line) => CliRun.OfAsync([.. line.Split(' '), "--bootstrap", Bootstrap]);

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting;    // before the listener stops: the loop may be between two accepts
        _listener.Dispose();
        await Task.WhenAll(_clients);
        _end.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true) _clients.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_end.Token)));
        }
        catch (Exception ended) when (ended is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var connection = client;
        var stream = client.GetStream();
        var length = new byte[FrameReader.LengthBytes];
        try
        {
            while (await stream.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false, _end.Token) == length.Length)
            {
                var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
                await stream.ReadExactlyAsync(frame, _end.Token);
                await stream.WriteAsync(Respond(frame), _end.Token);
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or IOException)
        {
            // The client has gone, or the test is over.
        }
    }

    private byte[] Respond(byte[] frame)
    {
        var reader = new WireReader(frame);
        Assert.True(RequestHeader.TryRead(ref reader, out var header));
        var request = RequestDecoder.Decode(header, ref reader);
        lock (_state)
        {
            IResponse response = request switch
            {
                ApiVersionsRequest => Versions(),
                MetadataRequest m => Metadata(m),
                DescribeClusterRequest => Nodes(),
                DescribeConfigsRequest m => Settings(m),
                DescribeQuorumRequest => Quorum(),
                ListPartitionReassignmentsRequest => ListReassignments(),
                AlterPartitionReassignmentsRequest m => Reassign(m),
                IncrementalAlterConfigsRequest m => Drain(m),
                UnregisterBrokerRequest m => Remove(m),
                ElectLeadersRequest m => Elect(m),
                ListOffsetsRequest m => Offsets(m),
                FetchRequest when IsThrottling && ++_fetches % 3 != 0 => new FetchResponse { ThrottleTimeMs = 1 },
                FetchRequest m => Fetch(m),
                FindCoordinatorRequest => new FindCoordinatorResponse { NodeId = 1, Host = "127.0.0.1", Port = Port },
                OffsetFetchRequest => FetchCommitted(),
                OffsetCommitRequest m => Commit(m),
                ConsumerGroupDescribeRequest m =>
                    new ConsumerGroupDescribeResponse
                    {
                        Groups = [new() { GroupId = m.GroupIds[0], ErrorCode = (short)ErrorCode.GroupIdNotFound }],
                    },
                DescribeGroupsRequest m => Group(m),
                DescribeUserScramCredentialsRequest => new DescribeUserScramCredentialsResponse(),
                DescribeAclsRequest => new DescribeAclsResponse { ErrorCode = (short)ErrorCode.SecurityDisabled },
                DescribeClientQuotasRequest => new DescribeClientQuotasResponse(),
                AlterUserScramCredentialsRequest m => SetPassword(m),
                _ => throw new InvalidOperationException($"{header.Key} is not expected"),
            };
            using var writer = new WireWriter();
            ResponseEncoder.Encode(writer, header.Key, header.Version, header.CorrelationId, response);
            return writer.ToArray();
        }
    }

    /// <summary>Accepts only one credential change per request, as Apache Kafka does for each user.</summary>
    private AlterUserScramCredentialsResponse SetPassword(AlterUserScramCredentialsRequest request)
    {
        var (first, isSingle) = (request.Upsertions[0], request.Upsertions.Count == 1);
        if (isSingle) Credentials.Add((first.Name, first.Mechanism));
        return new()
        {
            Results = [new() { User = first.Name, ErrorCode = (short)(isSingle ? ErrorCode.None : ErrorCode.DuplicateResource) }],
        };
    }

    private ApiVersionsResponse Versions() => new()
    {
        ApiKeys = [.. ApiVersions.Served.Where(api => !Missing.Contains(api.Key)).Select(api => new ApiVersionsResponse.ApiVersion
        {
            ApiKey = (short)api.Key,
            MinVersion = api.Value.Min,
            MaxVersion = VersionsMax.GetValueOrDefault(api.Key, api.Value.Max),
        })],
    };

    private ListOffsetsResponse Offsets(ListOffsetsRequest request) => new()
    {
        Topics = [.. request.Topics.Select(topic => new ListOffsetsResponse.ListOffsetsTopicResponse
        {
            Name = topic.Name,
            Partitions = [.. topic.Partitions.Select(partition => new ListOffsetsResponse.ListOffsetsPartitionResponse
            {
                PartitionIndex = partition.PartitionIndex,
                ErrorCode = (short)(Silent.Contains((topic.Name, partition.PartitionIndex))
                    ? ErrorCode.NotLeaderOrFollower
                    : ErrorCode.None),
                Offset = partition.Timestamp == -1 ? Records.End : 0,
            })],
        })],
    };

    private FetchResponse Fetch(FetchRequest request) => new()
    {
        Responses = [.. request.Topics.Select(topic => new FetchResponse.FetchableTopicResponse
        {
            Topic = topic.Topic,
            TopicId = topic.TopicId,
            Partitions = [.. topic.Partitions.Select(partition => new FetchResponse.PartitionData
            {
                PartitionIndex = partition.Partition,
                HighWatermark = Records.End,
                LastStableOffset = Records.End,
                AbortedTransactions = request.IsolationLevel == 0 ? null : [.. Aborted],
                Records = partition.FetchOffset < Records.End ? Records.Batches : ReadOnlyMemory<byte>.Empty,
            })],
        })],
    };

    private OffsetFetchResponse FetchCommitted() => new()
    {
        Topics = [.. Committed.GroupBy(each => each.Key.Topic).Select(topic => new OffsetFetchResponse.OffsetFetchResponseTopic
        {
            Name = topic.Key,
            Partitions =
                [.. topic.Select(
                    each => new OffsetFetchResponse.OffsetFetchResponsePartition
                    {
                        PartitionIndex = each.Key.Partition,
                        CommittedOffset = each.Value,
                    })],
        })],
    };

    private OffsetCommitResponse Commit(OffsetCommitRequest request)
    {
        foreach (var (topic, partition) in request.Topics.SelectMany(
            topic => topic.Partitions, (topic, partition) => (topic.Name, partition)))
        {
            Committed[(topic, partition.PartitionIndex)] = partition.CommittedOffset;
        }

        return new OffsetCommitResponse
        {
            Topics = [.. request.Topics.Select(topic => new OffsetCommitResponse.OffsetCommitResponseTopic
            {
                Name = topic.Name,
                Partitions =
                    [.. topic.Partitions.Select(
                        partition => new OffsetCommitResponse.OffsetCommitResponsePartition { PartitionIndex = partition.PartitionIndex })],
            })],
        };
    }

    private DescribeGroupsResponse Group(DescribeGroupsRequest request) => new()
    {
        Groups =
        [
            new()
            {
                GroupId = request.Groups[0],
                GroupState = Members.Count > 0 ? "Stable" : "Empty",
                ProtocolType = "consumer",
                Members =
                    [.. Members.Select(
                        (id, i) => new DescribeGroupsResponse.DescribedGroupMember
                        {
                            MemberId = $"member-{i}",
                            GroupInstanceId = id,
                            ClientId = "reader",
                            ClientHost = "/host",
                        })],
            },
        ],
    };

    private MetadataResponse Metadata(MetadataRequest request)
    {
        PassTime();
        var names = request.Topics?.Select(topic => topic.Name!) ?? Partitions.Keys.Select(partition => partition.Topic).Distinct();
        return new MetadataResponse
        {
            ClusterId = "fake",
            ControllerId = HasMajority ? 1 : -1,
            Brokers = [new() { NodeId = 1, Host = "127.0.0.1", Port = Port },
                new() { NodeId = 2, Host = "host-2", Port = 9092, Rack = "r2" }],
            Topics = [.. names.Select(Topic)],
        };
    }

    private MetadataResponse.MetadataResponseTopic Topic(string name)
    {
        var partitions = Partitions.Where(partition => partition.Key.Topic == name).OrderBy(partition => partition.Key.Partition).ToArray();
        return new MetadataResponse.MetadataResponseTopic
        {
            Name = name,
            ErrorCode = (short)(partitions.Length == 0 ? ErrorCode.UnknownTopicOrPartition : ErrorCode.None),
            TopicId = new Guid("00000000-0000-0000-0000-000000000007"),
            Partitions = [.. partitions.Select(partition => new MetadataResponse.MetadataResponsePartition
            {
                PartitionIndex = partition.Key.Partition,
                LeaderId = partition.Value == 3 ? -1 : partition.Value,
                LeaderEpoch = 4,
                ErrorCode = (short)(partition.Value == 3 ? ErrorCode.LeaderNotAvailable : ErrorCode.None),
                ReplicaNodes = Replicated.TryGetValue(partition.Key, out var nodes)
                    ? [.. nodes.Select((node, i) => node < 0 ? i + 1 : node)]
                    : Lagging.TryGetValue(partition.Key, out var follower) ? [partition.Value, follower] : [partition.Value],
                IsrNodes = partition.Value == 3 ? [] : [partition.Value],
                OfflineReplicas = partition.Value == 3 ? [3] : [],
            })],
        };
    }

    private DescribeClusterResponse Nodes() => new()
    {
        ClusterId = "fake",
        ControllerId = HasMajority ? 1 : -1,
        Brokers =
        [
            .. Removed.ContainsKey(3) && Reassignments.Count == 0
                ? Array.Empty<DescribeClusterResponse.DescribeClusterBroker>()
                : [new() { BrokerId = 3, Host = "host-3", Port = 9093, IsFenced = true }],
            new() { BrokerId = 1, Host = "127.0.0.1", Port = Port },
            new() { BrokerId = 2, Host = "host-2", Port = 9092, Rack = "r2" },
        ],
    };

    private DescribeConfigsResponse Settings(DescribeConfigsRequest request) => new()
    {
        Results = [.. request.Resources.Select(resource => new DescribeConfigsResponse.DescribeConfigsResult
        {
            ResourceType = resource.ResourceType,
            ResourceName = resource.ResourceName,
            Configs = resource is { ResourceType: 4, ResourceName: not "" } && !IsApacheKafka
                ? [new()
                {
                    Name = "broker.drain",
                    Value = Draining.Contains(int.Parse(resource.ResourceName)) ? "true" : "false",
                    ConfigSource = 2,
                }]
                : [new() { Name = "retention.ms", Value = "5", ConfigSource = 1 },
                    new() { Name = "segment.bytes", Value = "9", ConfigSource = 5 }, .. TopicSettings],
        })],
    };

    private DescribeQuorumResponse Quorum()
    {
        if (LosesMajority) HasMajority = false;
        return HasMajority ? Voters() : new() { ErrorCode = (short)ErrorCode.NotController };
    }

    private static DescribeQuorumResponse Voters() => new()
    {
        Topics =
        [
            new()
            {
                TopicName = "__cluster_metadata",
                Partitions =
                [
                    new()
                    {
                        LeaderId = 1,
                        LeaderEpoch = 7,
                        HighWatermark = 41,
                        CurrentVoters =
                        [
                            new() { ReplicaId = 2, LogEndOffset = 40 },
                            new() { ReplicaId = 1, LogEndOffset = 42, LastCaughtUpTimestamp = 1_000 },
                        ],
                        Observers = [new() { ReplicaId = 3, LogEndOffset = 12 }],
                    },
                ],
            },
        ],
    };

    private ListPartitionReassignmentsResponse ListReassignments()
    {
        PassTime();
        return new ListPartitionReassignmentsResponse
        {
            Topics = [.. Reassignments.GroupBy(move => move.Key.Topic)
                .Select(topic => new ListPartitionReassignmentsResponse.OngoingTopicReassignment
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(move => new ListPartitionReassignmentsResponse.OngoingPartitionReassignment
                {
                    PartitionIndex = move.Key.Partition,
                    Replicas = [Partitions[move.Key], move.Value],
                    AddingReplicas = move.Value < 0 ? [] : [move.Value],
                    RemovingReplicas = move.Value < 0 ? [] : [Partitions[move.Key]],
                })],
            })],
        };
    }

    private AlterPartitionReassignmentsResponse Reassign(AlterPartitionReassignmentsRequest request)
    {
        var response = new AlterPartitionReassignmentsResponse();
        foreach (var topic in request.Topics)
        {
            var responses = new AlterPartitionReassignmentsResponse.ReassignableTopicResponse { Name = topic.Name };
            response.Responses.Add(responses);
            foreach (var partition in topic.Partitions)
            {
                var name = (topic.Name, partition.PartitionIndex);
                var refusal = Refusal
                    ?? (partition.Replicas is null && !Placed.Contains(name) && !Reassignments.ContainsKey(name)
                        ? (ErrorCode.NoReassignmentInProgress, "it does not move")
                        : null);
                if (IsApacheKafka && partition.Replicas is [-1, ..]) refusal = (ErrorCode.InvalidReplicaAssignment, "no broker -1");
                responses.Partitions.Add(
                    new()
                    {
                        PartitionIndex = partition.PartitionIndex,
                        ErrorCode = (short)(refusal?.Error ?? 0),
                        ErrorMessage = refusal?.Message,
                    });
                if (refusal is not null) continue;
                if (partition.Replicas is null) Placed.Remove(name);
                else Placed.Add(name);
                if (partition.Replicas is [_, _, ..]) Replicated[name] = [.. partition.Replicas];
                if (partition.Replicas is [var to] && to != Partitions[name]) Reassignments[name] = to;
                else Reassignments.Remove(name);
            }
        }

        _polls = 0;
        return response;
    }

    private IncrementalAlterConfigsResponse Drain(IncrementalAlterConfigsRequest request)
    {
        var resource = request.Resources.Single();
        var setting = resource.Configs.Single();
        Assert.Equal(("broker.drain", (sbyte)4), (setting.Name, resource.ResourceType));
        var node = int.Parse(resource.ResourceName);
        if (Refusal is null && setting.Value == "true")
        {
            Draining.Add(node);
            foreach (var partition in Partitions.Where(partition => partition.Value == node).Select(partition => partition.Key))
            {
                Reassignments[partition] = node == 1 ? 2 : 1;
            }

            _polls = 0;
        }
        else
        {
            Draining.Remove(node);
        }

        return new IncrementalAlterConfigsResponse
        {
            Responses =
                [new()
                {
                    ResourceType = 4,
                    ResourceName = resource.ResourceName,
                    ErrorCode = (short)(Refusal?.Error ?? 0),
                    ErrorMessage = Refusal?.Message,
                }],
        };
    }

    /// <summary>The removed node's partitions are reassigned to node 2.</summary>
    private UnregisterBrokerResponse Remove(UnregisterBrokerRequest request)
    {
        if (Refusal is var (error, message))
        {
            return new UnregisterBrokerResponse { ErrorCode = (short)error, ErrorMessage = message };
        }

        Removed[request.BrokerId] = request.MayLoseData;
        foreach (var partition in Partitions.Where(partition => partition.Value == request.BrokerId).Select(partition => partition.Key))
        {
            Reassignments[partition] = 2;
        }

        _polls = 0;
        return new UnregisterBrokerResponse { ErrorMessage = Loss };
    }

    /// <summary>The election fails on node 3, succeeds on node 1, and is not needed on node 2.</summary>
    private ElectLeadersResponse Elect(ElectLeadersRequest request) => new()
    {
        ReplicaElectionResults =
            [.. Partitions.Where(partition => request.TopicPartitions?.Any(topic => topic.Topic == partition.Key.Topic) != false)
                .GroupBy(partition => partition.Key.Topic)
            .Select(topic => new ElectLeadersResponse.ReplicaElectionResult
            {
                Topic = topic.Key,
                PartitionResult = [.. topic.Select(partition => new ElectLeadersResponse.PartitionResultData
                {
                    PartitionId = partition.Key.Partition,
                    ErrorCode = (short)(partition.Value == 3 ? ErrorCode.PreferredLeaderNotAvailable : partition.Value == 1 ? ErrorCode.None
                        : ErrorCode.ElectionNotNeeded),
                    ErrorMessage = partition.Value == 3 ? "node 3 is offline" : null,
                })],
            })],
    };

    /// <summary>Completes the reassignments once they have been polled often enough.</summary>
    private void PassTime()
    {
        if (_polls is null || _polls++ < PollsUntilReassigned) return;
        _polls = null;
        foreach (var (partition, to) in Reassignments)
        {
            if (!LosesReassignments) Partitions[partition] = to;
        }

        Reassignments.Clear();
    }
}
