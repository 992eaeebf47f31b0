"""The requests of docs/developers/rest-api.md, with a client from openapi-python-client."""

import io
import json
import sys

from zmqchat_api import AuthenticatedClient, Client, models
from zmqchat_api.api.default import (
    get_conversations,
    get_customer,
    get_customer_erasure,
    get_customer_export,
    get_file_download,
    get_history,
    get_me,
    get_search,
    get_transcript,
    post_case_acts,
    post_case_entries,
    post_customer,
    post_customer_erasure,
    post_file_upload,
    post_identities,
    post_messages,
)
from zmqchat_api.types import File

USER = "shop:42"
PDF = b"%PDF-1.7\n\xff\x00"

url, token, jwt = sys.argv[1:]
back_end = AuthenticatedClient(url, token)


def call(operation, *path, client=back_end, **arguments):
    response = operation.sync(*path, client=client, **arguments)
    assert not isinstance(response, models.Refusal), response
    return response.payload.read() if isinstance(response, File) else response.data


identity = call(post_identities, client=Client(url), body=models.IdentityRequest(token=jwt))
question = models.NewMessage(msg="Where is my order?", client_id="form-981")
call(post_messages, client=AuthenticatedClient(url, identity.token), body=question)
call(post_messages, body=models.NewMessage(receiver=USER, msg="It arrives on Friday."))
for update in ({"fields": {"Plan": "pro", "Trial": None}}, {"said": {"fields": {"Seats": 3}}}):
    call(post_customer, USER, body=models.ProfileUpdate.from_dict(update))
call(post_case_entries, USER, body=models.Note(msg="About order 4711", client_id="note-4711"))
file = call(post_file_upload, USER, name="invoice.pdf", body=File(io.BytesIO(PDF)))
call(post_messages, body=models.NewMessage(receiver=USER, msg="Your invoice", file=file.id))
call(post_case_acts, USER, body=models.CaseActionRequest(act=models.CaseAction.DONE))
outdated = models.CaseActionRequest(act=models.CaseAction.URGENT, client_id="late", version=1)
refusal = post_case_acts.sync(USER, client=back_end, body=outdated)
call(get_search, q="zoe@example.com")
customer = call(get_customer, USER)
transcript = call(get_transcript, USER, format_=models.GetTranscriptFormat.JSON)
call(get_customer_erasure, USER)

results = {
    "me": call(get_me).user,
    "fields": [customer.fields.to_dict(), customer.said.fields.to_dict()],
    "fileType": file.type_,
    "download": list(call(get_file_download, USER, file.id)),
    "refusal": [refusal.reason, refusal.data.status],
    "conversations": len(call(get_conversations, limit=100)),
    "history": [message.msg for message in call(get_history, USER, after=0, limit=100)],
    "transcript": transcript.decode(),
    "export": call(get_customer_export, USER).decode(),
}
erasure = models.ErasureRequest.from_dict({"confirm": "erase"})
while not call(post_customer_erasure, USER, body=erasure).done:
    pass
json.dump(results, sys.stdout)
