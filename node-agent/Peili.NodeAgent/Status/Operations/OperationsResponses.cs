using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>Writes the responses of the operations listener.</summary>
internal static class OperationsResponses
{
    /// <summary>Sends one line of text.</summary>
    public static Task WriteLineAsync(HttpContext http, HttpStatusCode code, string line) =>
        WriteAsync(http, code, "text/plain", Encoding.UTF8.GetBytes(line + "\n"));

    public static Task WriteJsonAsync<T>(HttpContext http, T value, JsonTypeInfo<T> type) =>
        WriteAsync(http, HttpStatusCode.OK, "application/json", JsonSerializer.SerializeToUtf8Bytes(value, type));

    private static async Task WriteAsync(HttpContext http, HttpStatusCode code, string contentType, byte[] body)
    {
        http.Response.StatusCode = (int)code;
        http.Response.ContentType = contentType;
        http.Response.ContentLength = body.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
        {
            await http.Response.Body.WriteAsync(body, http.RequestAborted);
        }
    }
}
