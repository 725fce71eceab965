# Build it with: docker build --tag own-client .
ARG PYTHON=python:3.15-slim

FROM $PYTHON
WORKDIR /client
COPY requirements.txt .
RUN python3 -m pip install --no-cache-dir -r requirements.txt
COPY client.py *.properties ./
