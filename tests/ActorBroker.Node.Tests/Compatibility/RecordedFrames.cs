namespace ActorBroker.Node.Tests.Compatibility;

/// <summary>What a node of commit 2652e0e sent on Akka connections, in hexadecimal.</summary>
internal static class RecordedFrames
{
    /// <summary>Its first frame, as a request and as a response.</summary>
    public const string Handshake =
        "360000001234080112300A200A0B4163746F7242726F6B657212093132372E302E302E3118C55E2203746370115452230B000000001A03616231";

    /// <summary>Its request to join, from an actor with an id of more than 32 bits.</summary>
    public const string Join =
        "980000000A95011292010A370A35616B6B612E7463703A2F2F4163746F7242726F6B6572403132372E302E302E313A31323130322F73797374656D2F"
        + "636C757374657212080A0010051A02494A22440A42616B6B612E7463703A2F2F4163746F7242726F6B6572403132372E302E302E313A31323130312F"
        + "73797374656D2F636C75737465722339303738303638373933313229FFFFFFFFFFFFFFFF";
}
