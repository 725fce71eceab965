ARG BASE
FROM $BASE
COPY worker.py /
CMD ["python3", "-u", "/worker.py"]
