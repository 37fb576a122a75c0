using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Peili.Containerd.Calls;

/// <summary>
/// How a call fails: when its caller's token fired with an <see cref="OperationCanceledException"/>, as everything else in .NET, and not when its time is over;
/// otherwise with an <see cref="RpcException"/> whose message a person can read, without the address that stands for the socket.
/// </summary>
internal sealed class CallFailures : Interceptor
{
    /// <inheritdoc/>
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context, AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        var call = continuation(request, context);
        return new AsyncUnaryCall<TResponse>(WaitAsync(call.ResponseAsync, context.Options.CancellationToken), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    /// <inheritdoc/>
    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context, AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        var call = continuation(request, context);
        var token = context.Options.CancellationToken;
        return new AsyncServerStreamingCall<TResponse>(
            new Reader<TResponse>(call.ResponseStream, token), WaitAsync(call.ResponseHeadersAsync, token), call.GetStatus, call.GetTrailers, call.Dispose);
    }

    private static async Task<T> WaitAsync<T>(Task<T> answer, CancellationToken caller)
    {
        try
        {
            return await answer;
        }
        catch (RpcException exception)
        {
            throw Translate(exception, caller);
        }
    }

    private static Exception Translate(RpcException exception, CancellationToken caller)
    {
        if (caller.IsCancellationRequested)
        {
            return new OperationCanceledException("The call was cancelled.", exception, caller);
        }

        var detail = exception.Status.DebugException?.GetBaseException().Message ?? exception.Status.Detail;
        return new RpcException(new Status(exception.StatusCode, detail, exception.Status.DebugException), exception.Trailers, $"{exception.StatusCode}: {detail}");
    }

    private sealed class Reader<T>(IAsyncStreamReader<T> messages, CancellationToken caller) : IAsyncStreamReader<T>
    {
        public T Current => messages.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            try
            {
                return await messages.MoveNext(cancellationToken);
            }
            catch (RpcException exception)
            {
                throw Translate(exception, cancellationToken.IsCancellationRequested ? cancellationToken : caller);
            }
        }
    }
}
