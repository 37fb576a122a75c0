using Google.Protobuf;
using Peili.AgentApi;

namespace Peili.NodeAgent.Status.Control;

/// <summary>An entry of the table of methods that the operator may call.</summary>
/// <param name="Path">One of <see cref="AgentMethods"/>.</param>
/// <param name="MaxRequestLength">The limit of its request, in bytes.</param>
/// <param name="AnswerAsync">Parses the request, and returns the reply.</param>
internal sealed record ControlMethod(string Path, int MaxRequestLength, Func<byte[], Task<IMessage>> AnswerAsync)
{
    public static ControlMethod Create<TRequest>(
        string path, int maxRequestLength, MessageParser<TRequest> parser, Func<TRequest, IMessage> answer)
        where TRequest : IMessage<TRequest> =>
        new(path, maxRequestLength, body => Task.FromResult(answer(parser.ParseFrom(body))));
}
